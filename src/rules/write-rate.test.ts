import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestError } from './errors.ts'
import { formatRetryAdvice, retryAtWriteRate } from './write-rate.ts'

test('a write waits as long as each rate error asks, up to five seconds, and any other error ends it', async () => {
  const detail = (ms: number): string => `prefix "${formatRetryAdvice(1)}" is limited: ${formatRetryAdvice(ms)}`
  const errors = [
    new RequestError('QuotaRateExceeded', { detail: detail(251) }),
    new RequestError('QuotaRateExceeded', { detail: detail(2 ** 40) }),
    new RequestError('QuotaExceeded', { detail: detail(7) }),
  ]
  const waits: number[] = []
  const written = retryAtWriteRate(
    () => Promise.reject(errors.shift()),
    async (ms) => void waits.push(ms),
  )
  await assert.rejects(written, { reason: 'QuotaExceeded' })
  assert.deepEqual(waits, [251, 5000])
})
