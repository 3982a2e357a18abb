import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokenPromises, type Experience, type Outcome, type Request } from './outcome.ts'

const put = (startMs: number, durationMs = 2): Request => ({ kind: 'put', startMs, durationMs })
const steady = [put(-1), put(59_000)]

function experience(changes: Partial<Experience> = {}): Experience {
  return { requests: steady, lostLease: false, appliedTwice: 0, watchGaps: 0, silentWatches: [], ...changes }
}

function outcome(changes: Partial<Outcome>): Outcome {
  const times = { startMs: 0, endMs: 60_000, replacedMs: 2000, dropsMs: [9000] }
  return { ...times, endpoints: experience(), service: experience(), others: steady, ...changes }
}

const failingAt = (startMs: number) => experience({ requests: [{ ...put(startMs), error: 'timeout' }] })
const afterOutage = (changes: Partial<Outcome>) => brokenPromises({ kind: 'outage' }, outcome(changes)).join()

test('a request may fail for five seconds, or until the Service drops the member', () => {
  assert.equal(afterOutage({ endpoints: failingAt(4999), service: failingAt(8999) }), '')
  assert.match(afterOutage({ endpoints: failingAt(5000) }), /endpoints: a put failed 5000 ms after/)
  assert.match(afterOutage({ service: failingAt(9000) }), /service: a put failed/)
  assert.match(afterOutage({ service: failingAt(5000), dropsMs: [] }), /service: a put failed/)
})

test('each kind of loss is reported, and so are a sick leader and flapping', () => {
  const service = experience({ lostLease: true, appliedTwice: 1, watchGaps: 1, silentWatches: ['plain'] })
  assert.match(
    afterOutage({ service, replacedMs: undefined, dropsMs: [9000, 30_000] }),
    /twice.*missed.*lease.*resume.*leads.*2 times/,
  )
})

test('after a slowdown, puts must succeed within twice their normal latency', () => {
  const countWith = (...last: Request[]) => {
    const requests = [put(-1), ...last]
    const changes = { others: requests, service: experience({ requests }) }
    return brokenPromises({ kind: 'slowdown', leavesService: true }, outcome(changes)).length
  }
  assert.equal(countWith(put(59_000, 4)), 0)
  assert.equal(countWith(put(59_000, 5)), 2)
  assert.equal(countWith({ ...put(59_000), error: 'refused' }), 2)
  assert.equal(countWith(), 2)
})
