import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeTimers } from '../../../../test/support/fakes/api.ts'
import { SearchRequest } from '../../../generated/keelson/explorer.ts'
import { KeyValueBatch } from '../../../state/mvcc/explore/batch.ts'
import { compilesQuickly } from './match-runner.ts'
import { Matcher } from './matcher.ts'

function batchOf(value: string): KeyValueBatch {
  const batch = new KeyValueBatch()
  batch.add('k', Buffer.from(value), 2, false)
  return batch
}

const patterns = [
  { request: { pattern: 'ab' }, same: /ab/ },
  { request: { pattern: 'A.', ignoreCase: true }, same: /a\./ },
  { request: { pattern: '^a|b$', regex: true }, same: /^a|b$/ },
]
for (const { request, same } of patterns) {
  test(`${request.pattern} is matched against each key and value separately, for any batch size`, async (t) => {
    const matcher = new Matcher(SearchRequest.create({ ...request, namespaceBytes: 2 }), new FakeTimers())
    t.after(() => matcher.close())
    const word = fc.string({ unit: fc.constantFrom(...'aaaaabbbbb...é'), maxLength: 2 })
    const padded = fc.tuple(word, fc.constantFrom(0, 0, 12_000, 40_000), word).map(([a, n, b]) => a + ' '.repeat(n) + b)
    await fc.assert(
      fc.property(fc.array(fc.tuple(word, padded), { maxLength: 6 }), async (pairs) => {
        const batch = new KeyValueBatch()
        for (const [key, value] of pairs) batch.add(`ab${key}`, Buffer.from(value), 2, false)
        const wanted = pairs.map(([key, value], at) => ({ at, inKey: same.test(key), inValue: same.test(value) }))
        assert.deepEqual(
          (await matcher.match(batch)).map(({ at, inKey, inValue }) => ({ at, inKey, inValue })),
          wanted.filter(({ inKey, inValue }) => inKey || inValue),
        )
      }),
    )
  })
}

const far = 'x'.repeat(39)
const excerpts = [
  { request: { pattern: '[😁]', regex: true }, value: '😀', want: [] },
  { request: { pattern: '\\u{1F600}', regex: true }, value: 'a😀', want: ['a|😀|'] },
  { request: { pattern: '^.', regex: true }, value: '😀a', want: ['|😀|a'] },
  { request: { pattern: '{"ü\\-', regex: true }, value: '{"ü-', want: ['|{"ü-|'] },
  { request: { pattern: '{/straße-', ignoreCase: true }, value: '{/STRAẞE-', want: ['|{/STRAẞE-|'] },
  { request: { pattern: 'É\\xe2\\x80\\xAE.', ignoreCase: true }, value: 'üé\u202e.ö', want: ['ü|é\u202e.|ö'] },
  { request: { pattern: 'a\\x00' }, value: 'a\\x00', want: ['|a\\x00|'] },
  { request: { pattern: 'a\\x00' }, value: 'A\0', want: [] },
  { request: { pattern: 'hit' }, value: `😀${far}hit${far}😀`, want: [`${far}|hit|${far}😀`] },
]
for (const { request, value, want } of excerpts) {
  test(`${request.pattern} matches and returns whole characters`, async () => {
    const matcher = new Matcher(SearchRequest.create(request), new FakeTimers())
    const hits = await matcher.match(batchOf(value)).finally(() => matcher.close())
    assert.deepEqual(
      hits.map(({ before, match, after }) => `${before}|${match}|${after}`),
      want,
    )
  })
}

test('common patterns run in a thread, but long ones, many choices and repeated groups need a process', () => {
  const everyday = ['^/app/.*(prod|staging)\\d+$', 'https?://\\S+', '\\d{1,3}\\.\\d{1,3}']
  const others = ['(|)'.repeat(9), '.?'.repeat(9), 'a{0,3}'.repeat(9), '((|)(|)){3}', '(a|b)+', '()'.repeat(101)]
  assert.deepEqual([...everyday, ...others].filter(compilesQuickly), everyday)
})

for (const [runner, pattern] of Object.entries({ process: '(a+)+$', thread: `${'a*'.repeat(8)}a$` })) {
  test(`a pattern that backtracks endlessly times out, and its ${runner} is stopped`, async () => {
    const timers = new FakeTimers()
    const matcher = new Matcher(SearchRequest.create({ pattern, regex: true }), timers)
    try {
      assert.equal((await matcher.match(batchOf('aaa'))).length, 1)
      const endless = matcher.match(batchOf(`${'a'.repeat(1000)}!`))
      timers.pass(10_000)
      await assert.rejects(endless, { message: /took over 10 s/ })
    } finally {
      await matcher.close()
    }
  })
}

test('a pattern that compiles endlessly times out, although a thread could not be stopped', async () => {
  const timers = new FakeTimers()
  const start = (pattern: string): Matcher => new Matcher(SearchRequest.create({ pattern, regex: true }), timers)
  // V8 compiles the part after the euro sign only for input that is not Latin-1.
  const matcher = start(`€${'(|)'.repeat(60)}abcdefgh`)
  try {
    assert.deepEqual(await matcher.match(batchOf('a')), [])
    const endless = matcher.match(batchOf('€'))
    const other = start('a+')
    assert.equal((await other.match(batchOf('a')).finally(() => other.close())).length, 1)
    timers.pass(10_000)
    await assert.rejects(endless, { message: /took over 10 s/ })
  } finally {
    await matcher.close()
  }
})
