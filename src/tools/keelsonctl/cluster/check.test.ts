import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../../client/client.ts'
import { runPutsWithProgress } from './check.ts'

test('check datascale shows its progress bar while it writes', async (t) => {
  const { isTTY } = process.stderr
  process.stderr.isTTY = true
  process.env['TERM'] = 'xterm'
  t.after(() => Object.assign(process.stderr, { isTTY }))
  t.mock.timers.enable({ apis: ['setInterval'] })
  const write = t.mock.method(process.stderr, 'write', () => true)
  const put = async () => {
    await Promise.resolve()
    t.mock.timers.tick(100)
  }
  await runPutsWithProgress([{ kv: { put } } as unknown as Client], '/', 3, new AbortController().signal)
  assert.match(write.mock.calls.map((call) => call.arguments[0]).join(), /writing/)
})
