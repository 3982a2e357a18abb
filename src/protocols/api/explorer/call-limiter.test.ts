import assert from 'node:assert/strict'
import test from 'node:test'
import { ExplorerCallLimiter } from './call-limiter.ts'

test('restricted users leave search slots for each other and for an administrator', () => {
  const running = { surveys: 0, searches: 0 }
  const slots = new ExplorerCallLimiter(running)
  const release = slots.acquire('searches', 'ann')
  slots.acquire('searches', 'ann')
  assert.throws(() => slots.acquire('searches', 'ann'), { message: /2 key searches .* for this user/ })
  slots.acquire('searches', 'bob')
  assert.throws(() => slots.acquire('searches', 'eve'), { message: /without the root role/ })
  slots.acquire('searches', undefined)
  assert.throws(() => slots.acquire('searches', undefined), { message: /4 key searches .* on this member/ })
  slots.acquire('surveys', 'ann')
  release()
  slots.acquire('searches', 'ann')
  assert.deepEqual(running, { surveys: 1, searches: 4 })
})
