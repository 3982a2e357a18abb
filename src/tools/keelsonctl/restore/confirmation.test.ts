import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConfirmationFlags, confirm } from './confirmation.ts'

function ask(typed: string, flags: Partial<ConfirmationFlags> = {}): Promise<boolean> {
  const site = { session: { out: async () => {}, prompt: async () => typed }, signal: new AbortController().signal }
  const question = { verb: 'restore', code: 'c0de', otherSubject: 'another backup' }
  return confirm(site, { confirm: '', 'dry-run': false, ...flags }, question)
}

test('only the code confirms, and nothing confirms a dry run', async () => {
  assert.equal(await ask(' c0de\r'), true)
  assert.equal(await ask('', { confirm: 'c0de' }), true)
  assert.equal(await ask('c0de', { 'dry-run': true }), false)
  for (const typed of ['', 'yes']) await assert.rejects(ask(typed), /not confirmed.* --confirm=c0de$/)
  await assert.rejects(ask('c0de', { confirm: '01d' }), /the code 01d is for another backup/)
})
