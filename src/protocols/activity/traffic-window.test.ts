import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import * as fc from 'fast-check'
import { prefixEnd } from '../../base/bytes.ts'
import { KeySample, sampledKeysMax } from './key-sample.ts'
import { TrafficWindow, windowSeconds } from './traffic-window.ts'

// The samples are random, so the tests fix the sequence.
beforeEach(async () => {
  const numbers = await fc.sample(fc.noBias(fc.nat(2 ** 30 - 1)), { numRuns: 9973, seed: 1 })
  let next = 0
  Math.random = () => (numbers[next++ % numbers.length] ?? 0) / 2 ** 30
})

test('the totals cover the last ten seconds, and the second before them fades out', async () => {
  const step = fc.record({ gap: fc.oneof(fc.nat(2), fc.nat(13)), bytes: fc.nat(1_000), isRequest: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10 }), (steps) => {
      const window = new TrafficWindow(0)
      const requests: { second: number; bytes: number }[] = []
      let second = 0
      const weightOf = (age: number): number => (age === windowSeconds ? 0.75 : Number(age < windowSeconds))
      const total = (amountOf: (bytes: number) => number): number =>
        Math.round(requests.reduce((sum, each) => sum + weightOf(second - each.second) * amountOf(each.bytes), 0))
      for (const { gap, bytes, isRequest } of steps) {
        second += gap
        if (isRequest) {
          window.addRequest(second, {}, bytes, 3)
          window.addScan(second, {}, 7)
          requests.push({ second, bytes })
        }
        assert.deepEqual(window.totals({ second, fraction: 0.25 }), {
          requests: total(() => 1),
          bytes: total((each) => each),
          waitMs: total(() => 3),
          keysScanned: total(() => 7),
        })
      }
    }),
  )
})

const get = (key: string) => ({ key, rangeEnd: '' })
const list = (prefix: string) => ({ key: prefix, rangeEnd: prefixEnd(prefix) })
const put = (key: string, bytes: number) => ({
  request: { case: 'requestPut', value: { key, value: Buffer.alloc(bytes) } },
})

/** Runs `load` once in each of ten seconds. */
function describeLoad(load: (window: TrafficWindow, second: number) => void) {
  const window = new TrafficWindow(0)
  for (let second = 0; second < windowSeconds; second++) load(window, second)
  const traffic = window.describe({ second: windowSeconds - 1, fraction: 0.9 })
  return { ...traffic, names: traffic.prefixes.map(({ prefix }) => prefix) }
}

function readFlags(window: TrafficWindow, second: number): void {
  for (let i = 0; i < 1000; i++) window.addRequest(second, get(`/flags/${i}`), 60, 0)
}

test('one list among many small reads is named by its bytes, and the small reads by their number', () => {
  const { prefixes, names, hotKey } = describeLoad((window, second) => {
    if (second === 1) window.addRequest(second, list('/inventory/'), 100_000_000, 0)
    readFlags(window, second)
  })
  assert.deepEqual([names, hotKey], [['/inventory/', '/flags/'], undefined])
  assert.ok((prefixes[0]?.bytes ?? 0) > 95_000_000 && (prefixes[1]?.requests ?? 0) > 9_500)
})

test('a scan that returns almost nothing is named by its keys, also on its later pages', () => {
  const { prefixes } = describeLoad((window, second) => {
    window.addScan(second, { ...list('/queue'), key: `/queue/${second}/a` }, 50_000)
    readFlags(window, second)
  })
  assert.deepEqual([prefixes[0]?.prefix, prefixes[0]?.keysScanned], ['/queue', 500_000])
})

test("a transaction's bytes count for its large value, and not for its first key", () => {
  const txn = { compare: [get('/lock/a')], success: [put('/index/a', 1), put('/blobs/a', 500_000)], failure: [] }
  const { names, hotKey } = describeLoad((window, second) => window.addRequest(second, txn, 500_050, 0))
  assert.deepEqual([names[0], hotKey?.key], ['/blobs/', '/blobs/a'])
})

test('keys are grouped under their longest common prefix', () => {
  const { names } = describeLoad((window, second) => {
    for (let i = second * 100; i < second * 100 + 100; i++) {
      const key = i % 10 < 6 ? `/registry/pods/default/pod-${i}` : i % 10 < 9 ? `/jobs/${i}/state` : `flat-${i}`
      window.addRequest(second, get(key), 60, 0)
    }
  })
  assert.deepEqual(names, ['/registry/pods/default/', '/jobs/', ''])
})

test('only a single key with a large share is hot', () => {
  const long = `/${'x'.repeat(200)}`
  const rows: [name: string, requestAt: (i: number) => object, hot: [string, boolean] | undefined][] = [
    ['half of the requests', (i) => get(i % 2 === 0 ? '/leader' : `/k${i}`), ['/leader', false]],
    ['evenly used keys', (i) => get(`/k${i % 50}`), undefined],
    ['a repeated list', () => list('/k'), undefined],
    ['a range of all keys', () => ({ key: '\0', rangeEnd: '\0' }), undefined],
    ['a range from a key', () => ({ key: '/k', rangeEnd: '\0' }), undefined],
    ['a range between two keys', () => ({ key: '/a', rangeEnd: '/k' }), undefined],
    ["an archiver's probe for the revision", () => ({ ...get('\0'), countOnly: true }), undefined],
    ["a standby's probe for the revision", () => ({ ...get('\0\0'), countOnly: true }), undefined],
    ['a health probe', () => ({ ...get('\0'), keysOnly: true }), undefined],
    ["the value of the probes' key", () => get('\0'), ['\0', false]],
    ['a poll for the existence of a key', () => ({ ...get('/ready'), countOnly: true }), ['/ready', false]],
    ['long keys that differ at the end', (i) => get(long + i), undefined],
    ['one long key', () => get(long), [long.slice(0, 128), true]],
  ]
  for (const [name, requestAt, hot] of rows) {
    const { hotKey } = describeLoad((window, second) => {
      for (let i = 0; i < 500; i++) window.addRequest(second, requestAt(i), 60, 0)
    })
    assert.deepEqual(hotKey && [hotKey.key, hotKey.truncated], hot, name)
  }
})

test('a prefix leaves the list with its traffic', () => {
  const window = new TrafficWindow(0)
  window.addRequest(0, list('/old/'), 100_000_000, 0)
  for (let second = 0; second < 12; second++) readFlags(window, second)
  const { prefixes } = window.describe({ second: 11, fraction: 0 })
  assert.deepEqual(
    prefixes.map(({ prefix }) => prefix),
    ['/flags/'],
  )
})

test('few of many requests are inspected', () => {
  let inspected = 0
  const request = {
    get key() {
      inspected++
      return '/k'
    },
  }
  describeLoad((window, second) => {
    for (let i = 0; i < 50_000; i++) window.addRequest(second, request, 60, 0)
  })
  assert.ok(inspected < 5_000, `${inspected} of 500,000`)
})

test('a full sample keeps its size and its total weight', () => {
  const sample = new KeySample()
  for (let i = 1; i <= 1000; i++) sample.add(get(`/k${i}`), i, 0)
  const { entries } = sample
  assert.deepEqual([entries.length, entries.reduce((sum, { weight }) => sum + weight, 0)], [sampledKeysMax, 500_500])
})
