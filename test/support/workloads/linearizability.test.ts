import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { checkLinearizable, type Operation } from './linearizability.ts'
import { dropUnobserved, findRegisterViolation, type Input, type Output, register, type Value } from './register.ts'

type Row = Operation<Input, Output>

let client = 0
const put = (callMs: number, returnMs: number, value: string): Row => ({
  client: client++,
  input: { kind: 'put', value },
  output: { kind: 'put' },
  callMs,
  returnMs,
})
const get = (callMs: number, returnMs: number, value: Value): Row => ({
  client: client++,
  input: { kind: 'get' },
  output: { kind: 'get', value },
  callMs,
  returnMs,
})
const cas = (callMs: number, returnMs: number, from: string, to: string, found: Value): Row => ({
  client: client++,
  input: { kind: 'cas', from, to },
  output: { kind: 'cas', found },
  callMs,
  returnMs,
})
const unknown = (row: Row): Row => ({ ...row, output: undefined })

const rows: { readonly name: string; readonly history: readonly Row[]; readonly good: boolean }[] = [
  { name: 'nothing happened', history: [], good: true },
  { name: 'a read after a write sees it', history: [put(0, 1, 'a'), get(2, 3, 'a')], good: true },
  {
    name: 'a read of an overwritten value fails',
    history: [put(0, 1, 'a'), put(2, 3, 'b'), get(4, 5, 'a')],
    good: false,
  },
  { name: 'a lost write fails', history: [put(0, 1, 'a'), get(2, 3, undefined)], good: false },
  {
    name: 'a read concurrent with a write may see the old value',
    history: [put(0, 9, 'a'), get(1, 2, undefined)],
    good: true,
  },
  {
    name: 'a read concurrent with a write may see the new value',
    history: [put(0, 9, 'a'), get(1, 2, 'a')],
    good: true,
  },
  {
    name: 'reads may not see the new value and then the old one',
    history: [put(0, 9, 'a'), get(1, 2, 'a'), get(3, 4, undefined)],
    good: false,
  },
  {
    name: 'two concurrent writes may take effect in either order',
    history: [put(0, 9, 'a'), put(0, 9, 'b'), get(10, 11, 'a')],
    good: true,
  },
  {
    name: 'all readers must see concurrent writes in the same order',
    history: [put(0, 9, 'a'), put(0, 9, 'b'), get(10, 11, 'a'), get(12, 13, 'b')],
    good: false,
  },
  { name: 'an unknown write may have happened', history: [unknown(put(0, 1, 'a')), get(2, 3, 'a')], good: true },
  { name: 'or not', history: [unknown(put(0, 1, 'a')), get(2, 3, undefined)], good: true },
  {
    name: 'an unknown write may take effect much later',
    history: [unknown(put(0, 1, 'a')), put(2, 3, 'b'), get(4, 5, 'b'), get(6, 7, 'a')],
    good: true,
  },
  {
    name: 'an unknown write cannot take effect before its call',
    history: [get(0, 1, 'a'), unknown(put(2, 3, 'a'))],
    good: false,
  },
  {
    name: 'an unknown write takes effect at most once',
    history: [unknown(put(0, 1, 'a')), get(2, 3, 'a'), put(4, 5, 'b'), get(6, 7, 'b'), get(8, 9, 'a')],
    good: false,
  },
  {
    name: 'one of two concurrent compare-and-swaps succeeds',
    history: [put(0, 1, 'a'), cas(2, 9, 'a', 'b', 'a'), cas(2, 9, 'a', 'c', 'b'), get(10, 11, 'b')],
    good: true,
  },
  {
    name: 'two concurrent compare-and-swaps cannot both succeed',
    history: [put(0, 1, 'a'), cas(2, 9, 'a', 'b', 'a'), cas(2, 9, 'a', 'c', 'a')],
    good: false,
  },
  {
    name: 'a compare-and-swap cannot fail if the expected value was there throughout',
    history: [put(0, 1, 'a'), cas(2, 3, 'a', 'b', undefined)],
    good: false,
  },
  {
    name: 'an unknown compare-and-swap explains a value that no other operation wrote',
    history: [put(0, 1, 'a'), unknown(cas(2, 3, 'a', 'b', 'a')), get(4, 5, 'a'), get(6, 7, 'b')],
    good: true,
  },
  {
    name: 'an unknown compare-and-swap explains nothing if its comparison could not have matched',
    history: [put(0, 1, 'x'), unknown(cas(2, 3, 'a', 'b', 'a')), get(4, 5, 'b')],
    good: false,
  },
]
for (const { name, history, good } of rows) {
  test(`linearizability: ${name}`, () => assert.equal(checkLinearizable(register, history).linearizable, good))
}

test('linearizability: reports the operation that no order explains', () => {
  const history = [put(0, 1, 'a'), put(2, 3, 'b'), get(4, 5, 'a'), get(6, 7, 'b')].map((row) => ({ ...row, key: 'k' }))
  const problem = findRegisterViolation(history)
  assert.match(problem ?? '', /^k is not linearizable/)
  assert.match(problem ?? '', /no order explains\n {2}4\.0\.\.5\.0 .*"get".*"value":"a"/)
})

/**
 * Generates histories of a correct register with overlapping calls. Each operation takes effect between its call and
 * its return, and some never return a result.
 */
const script = fc.array(
  fc.record({
    kind: fc.constantFrom('put', 'get', 'cas'),
    value: fc.constantFrom('a', 'b', 'c'),
    from: fc.constantFrom('a', 'b', 'c'),
    before: fc.nat(30),
    after: fc.nat(30),
    told: fc.integer({ min: 0, max: 9 }),
  }),
  { maxLength: 40 },
)

function played(steps: typeof script extends fc.Arbitrary<infer T> ? T : never): Row[] {
  let value: Value
  return steps.map(({ kind, value: to, from, before, after, told }, i): Row => {
    const callMs = i * 10 - before
    const returnMs = i * 10 + after
    if (kind === 'get') return get(callMs, returnMs, value)
    const found = value
    if (kind === 'put' || value === from) value = to
    const row = kind === 'put' ? put(callMs, returnMs, to) : cas(callMs, returnMs, from, to, found)
    return told === 0 ? unknown(row) : row
  })
}

test('linearizability: every history of a correct register passes', async () => {
  await fc.assert(fc.property(script, (steps) => checkLinearizable(register, played(steps)).linearizable))
})

test('linearizability: dropping unobserved operations does not change the verdict', async () => {
  const same = fc.property(script, fc.nat(39), fc.constantFrom('a', 'b', 'c'), (steps, at, value) => {
    const history = played(steps)
    const row = history[at]
    // Change one read's result, which may or may not keep the history linearizable.
    if (row?.output?.kind === 'get') history[at] = { ...row, output: { kind: 'get', value } }
    const verdict = checkLinearizable(register, history).linearizable
    assert.equal(checkLinearizable(register, dropUnobserved(history)).linearizable, verdict)
  })
  await fc.assert(same)
})

test('linearizability: hundreds of writes with unknown outcomes are checked quickly', () => {
  const lost = Array.from({ length: 300 }, (_, i) => unknown(put(i, i + 1, `lost ${i}`)))
  const history = [put(0, 1, 'a'), ...lost, get(400, 401, 'a'), get(402, 403, 'lost 7'), get(404, 405, 'a')]
  assert.notEqual(findRegisterViolation(history.map((row) => ({ ...row, key: 'k' }))), undefined)
})

test('linearizability: a read of a value that was never written always fails', async () => {
  const spoiled = fc.property(script, fc.nat(), (steps, at) => {
    const history = played(steps)
    history.splice(at % (history.length + 1), 0, get(at % 400, (at % 400) + 20, 'never written'))
    return !checkLinearizable(register, history).linearizable
  })
  await fc.assert(spoiled)
})
