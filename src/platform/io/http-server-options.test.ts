import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { test } from 'node:test'
import { shouldUpgrade } from './http-server-options.ts'

test('a request is not upgraded if Node.js may have hidden the length of its body', () => {
  const withHeaders = (count: number) => ({ headers: {}, rawHeaders: Array(2 * count).fill('x') }) as IncomingMessage
  assert.deepEqual([shouldUpgrade(withHeaders(999)), shouldUpgrade(withHeaders(1000))], [true, false])
})
