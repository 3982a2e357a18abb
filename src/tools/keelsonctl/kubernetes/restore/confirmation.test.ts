import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConfirmationFlags, confirm } from './confirmation.ts'

function ask(typed: string, flags: Partial<ConfirmationFlags> = {}, shown: string[] = []): Promise<boolean> {
  const session = {
    out: async (text: unknown) => void shown.push(String(text)),
    prompt: async (text: string) => {
      shown.push(text)
      return typed
    },
  }
  const namespace = { name: 'shop', context: 'eu west', serverUrl: 'https://api.example' }
  const subject = { session, signal: new AbortController().signal, namespace, statefulSet: 'k' }
  const question = { verb: 'restore', code: 'c0de', otherSubject: 'another backup' }
  return confirm(subject, { confirm: '', 'dry-run': false, ...flags }, question)
}

test('only the code confirms, and nothing confirms a dry run', async () => {
  assert.equal(await ask(' c0de\r'), true)
  assert.equal(await ask('', { confirm: 'c0de' }), true)
  assert.equal(await ask('c0de', { 'dry-run': true }), false)
  for (const typed of ['', 'yes']) await assert.rejects(ask(typed), /not confirmed.* --confirm=c0de$/)
  await assert.rejects(ask('c0de', { confirm: '01d' }), /the code 01d is for another backup/)
})

test('the prompt names the cluster, and the confirming flags select it', async () => {
  const shown: string[] = []
  await ask('', {}, shown).catch(({ message }: Error) => shown.push(message))
  await ask('', { 'dry-run': true }, shown)
  const action = 'To restore shop/k in context eu west (https://api.example)'
  const flags = "-n shop --context 'eu west' --confirm=c0de"
  assert.deepEqual(shown, [
    `${action}, type c0de: `,
    `the command was not confirmed. ${action}, repeat the command with ${flags}`,
    `Dry run: nothing was changed. ${action}, replace --dry-run with ${flags}\n`,
  ])
})
