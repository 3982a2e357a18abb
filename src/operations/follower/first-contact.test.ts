import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DialError } from '../../client/errors.ts'
import { RequestError } from '../../rules/errors.ts'
import { NotSent } from './errors.ts'
import { retryWhileSlow } from './first-contact.ts'

/** Fails every attempt with `error`, and returns for how long the attempts were repeated. */
async function measureRetries(error: Error): Promise<number> {
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    setTimer: (ms: number, run: () => void) => {
      nowMs += ms
      queueMicrotask(run)
      return { cancel: () => {} }
    },
  }
  const retried = retryWhileSlow(() => Promise.reject(error), { clock, onRetry: () => {} })
  await assert.rejects(retried, (thrown) => thrown === error)
  return nowMs
}

const notSent = (cause: Error): Error => new NotSent(cause.message, { cause })
const dialFailure = (mayBeSlow: boolean): Error =>
  notSent(new RequestError('DeadlineExceeded', { cause: new DialError('cannot connect', mayBeSlow, {}) }))

const temporary = {
  'a connection timeout': dialFailure(true),
  'a request timeout': notSent(new RequestError('DeadlineExceeded')),
  'a missing leader': new RequestError('NoLeader'),
  'an overload': new RequestError('TooManyRequests'),
  'a timeout at one of two endpoints': new AggregateError([dialFailure(false), dialFailure(true)]),
}
for (const [name, error] of Object.entries(temporary)) {
  test(`${name} is retried for two minutes`, async () => {
    assert.equal(Math.floor((await measureRetries(error)) / 60_000), 2)
  })
}

const permanent = {
  'a connection that fails for a known reason': dialFailure(false),
  'a wrong password': notSent(new RequestError('AuthFailed')),
  'a local failure': new Error('no space left'),
}
for (const [name, error] of Object.entries(permanent)) {
  test(`${name} is not retried`, async () => assert.equal(await measureRetries(error), 0))
}
