import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { putOf } from '../../../../test/support/fixtures/store.ts'
import { BrokenInvariant } from '../../../base/assert.ts'
import { TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { MemberResources } from '../../../protocols/api/calls/member-resources.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Finish } from './proposals.ts'
import { WriteAdmission } from './write-admission.ts'

const KiB = 1024
const MiB = KiB * KiB

/** An admission queue in front of a log that applies writes when the test says so. */
function scene() {
  const loop = new ManualLoop()
  const resources = new MemberResources(loop.soon)
  const state = { nowMs: 0, isBacklogged: false }
  const log: { key: string; bytes: number; sinceMs: number; finish: Finish }[] = []
  const outcomes = new Map<string, string>()
  const admission = new WriteAdmission({
    resources,
    nowMs: () => state.nowMs,
    soon: loop.soon,
    requestTimeoutMs: 7_000,
    windowBytesMax: () => 16 * MiB,
    isBacklogged: () => state.isBacklogged,
    propose: (request, _call, finish) => {
      const { key, value } = request.case === 'put' ? request.value : putOf(request.case, '')
      log.push({ key, bytes: value.length, sinceMs: state.nowMs, finish })
    },
  })
  const zeros = Buffer.alloc(2 * MiB)
  const connections: Record<string, object> = {}
  const put = (commonName: string, key: string, bytes: number) => {
    connections[commonName] ??= {}
    const call = {
      commonName,
      connection: connections[commonName],
      deadlineMs: undefined,
      canceled: false,
      metadata: () => undefined,
    }
    const request = { case: 'put', value: { ...putOf(key, ''), value: zeros.subarray(0, bytes) } } as const
    admission.submit(request, call, (error) => outcomes.set(key, error?.reason ?? 'ok'), undefined)
    return call
  }
  const flood = (name: string, count: number, bytes: number) =>
    Array.from({ length: count }, (_, i) => put(name, `${name} ${i}`, bytes))
  const applyNext = (): string | undefined => {
    const next = log.shift()
    next?.finish(undefined, {})
    return next?.key
  }
  const loggedBytes = (): number => log.reduce((sum, { bytes }) => sum + bytes, 0)
  return { loop, resources, state, log, outcomes, admission, put, flood, applyNext, loggedBytes }
}

test("a small write does not wait for another client's backlog", () => {
  const { put, flood, applyNext, log, admission } = scene()
  put('quiet', 'first', 100)
  flood('noisy', 1000, 50_000)
  for (let i = 0; i < 100; i++) applyNext()
  put('quiet', 'second', 100)
  applyNext()
  assert.ok(log.some(({ key }) => key === 'second'))
  assert.ok(admission.waiting > 0)
})

test('the window stays short while writes queue behind each other', () => {
  const { state, put, flood, applyNext, loggedBytes } = scene()
  put('quiet', 'first', 100)
  flood('noisy', 2000, 50_000)
  // A log that applies 50 MB a second.
  for (let i = 0; i < 1500; i++) {
    state.nowMs += 1
    applyNext()
    assert.ok(loggedBytes() < 5 * MiB, `${loggedBytes()} bytes after ${i} writes`)
  }
})

test('the window grows until a long link is busy', () => {
  const { state, log, put, flood, loggedBytes } = scene()
  put('quiet', 'first', 100)
  flood('noisy', 5000, 50_000)
  for (let roundTrip = 0; roundTrip < 12; roundTrip++) {
    state.nowMs += 60
    for (const { finish } of log.splice(0)) finish(undefined, {})
  }
  assert.ok(loggedBytes() > 8 * MiB, `${loggedBytes()} bytes`)
})

test('two clients with a backlog get equal bytes, and each keeps its order', () => {
  const { state, flood, applyNext } = scene()
  state.isBacklogged = true
  flood('large', 100, MiB)
  flood('small', 2000, 100 * KiB)
  state.isBacklogged = false
  const applied: string[] = []
  flood('trigger', 1, 1)
  while (applied.length < 220) {
    state.nowMs += 10
    applied.push(applyNext() as string)
  }
  const large = applied.filter((key) => key.startsWith('large'))
  assert.ok(large.length >= 18 && large.length <= 22, `${large.length}`)
  assert.deepEqual(
    large,
    large.map((_, i) => `large ${i}`),
  )
})

test('a write whose caller has gone is not proposed', () => {
  const { admission, flood, applyNext, outcomes } = scene()
  const calls = flood('noisy', 10, MiB)
  for (const at of [5, 6]) Object.assign(calls[at] ?? {}, { canceled: true })
  const applied = []
  for (let key = applyNext(); key !== undefined; key = applyNext()) applied.push(key)
  assert.deepEqual([applied.length, outcomes.get('noisy 5'), outcomes.get('noisy 6')], [8, 'Canceled', 'Canceled'])
  assert.equal(admission.waiting, 0)
})

test('waiting has no timeout while writes complete, and has one when they do not', () => {
  const { admission, state, log, flood, applyNext, outcomes } = scene()
  flood('noisy', 100, MiB)
  for (let i = 0; i < 20; i++) {
    state.nowMs += 1_000
    applyNext()
    admission.tick()
  }
  assert.deepEqual(new Set(outcomes.values()), new Set(['ok']))
  state.nowMs += 7_001
  admission.tick()
  assert.deepEqual([admission.waiting, outcomes.get('noisy 99')], [0, 'DeadlineExceeded'])
  for (const { finish } of log.splice(0)) finish(new RequestError('Timeout'), undefined)
  assert.equal(outcomes.size, 100)
})

test('at the limit, only a client that has writes waiting is rejected, with the error that clients retry', () => {
  const { loop, resources, put, flood, outcomes } = scene()
  resources.memory.limitBytes = 128 * MiB
  flood('noisy', 100, MiB)
  put('quiet', 'large', MiB)
  loop.settle()
  assert.deepEqual([outcomes.get('noisy 60'), outcomes.get('noisy 99')], [undefined, 'Overloaded'])
  assert.equal(outcomes.get('large'), undefined)
})

test('writes wait while the member is behind in applying, and fail when it stops', () => {
  const { admission, state, log, put, outcomes } = scene()
  state.isBacklogged = true
  put('quiet', 'first', 1)
  assert.equal(log.length, 0)
  state.isBacklogged = false
  admission.tick()
  assert.equal(log.length, 1)
  state.isBacklogged = true
  put('quiet', 'second', 1)
  admission.stop()
  assert.equal(outcomes.get('second'), 'Stopped')
})

test('a transaction counts with its full size, even if it puts nothing', () => {
  const { put, admission, log } = scene()
  const call = put('noisy', 'first', 100)
  const compare = [{ key: 'k', targetUnion: { case: 'value', value: Buffer.alloc(MiB) } } as const]
  const value = TxnRequest.decode(TxnRequest.encode({ compare }))
  for (let i = 0; i < 10; i++) admission.submit({ case: 'txn', value }, call, () => {}, undefined)
  assert.deepEqual([log.length, admission.waiting], [3, 8])
})

for (const exit of ['applied', 'canceled', 'expired'] as const) {
  test(`writes that were ${exit} leave the whole queue to later ones`, () => {
    const { resources, admission, state, log, flood, applyNext } = scene()
    resources.memory.limitBytes = 128 * MiB
    for (let round = 0; round < 3; round++) {
      state.isBacklogged = true
      for (const call of flood('noisy', 100, MiB)) call.canceled = exit === 'canceled'
      assert.equal(admission.waiting, 64)
      state.isBacklogged = exit !== 'applied'
      if (exit === 'expired') state.nowMs += 7_001
      admission.tick()
      while (log.length > 0) applyNext()
      assert.deepEqual([admission.waiting, admission.admittedBytes], [0, 0])
    }
  })
}

test('another client does not shrink the window, and a small write does not overtake its own connection', () => {
  const { resources, log, put, flood } = scene()
  resources.clients.noteActive({ id: 'reader' })
  flood('writer', 200, 20_000)
  put('writer', 'small', 1)
  assert.deepEqual([log.length, log.at(-1)?.key], [96, 'writer 95'])
})

test('finishing a write twice breaks an invariant', () => {
  const { log, put } = scene()
  put('quiet', 'key', 1)
  log[0]?.finish(undefined, {})
  assert.throws(() => log[0]?.finish(undefined, {}), BrokenInvariant)
})
