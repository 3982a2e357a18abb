import assert from 'node:assert/strict'
import test from 'node:test'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import { RangeResponse, TxnResponse, type TxnResponseInit } from '../../generated/etcdserverpb/kv.ts'
import { lazyLists } from '../../generated/runtime/codec.ts'
import { chunkedJson, jsonFragments } from './json-text.ts'

type Response = NonNullable<NonNullable<TxnResponseInit['responses']>[number]['response']>

const kvs = fc.array(fc.record({ key: fc.string(), value: fc.uint8Array().map((bytes) => Buffer.from(bytes)) }))
const range: fc.Arbitrary<Response> = kvs.map((found) => ({ case: 'responseRange', value: { kvs: found } }))
const txn: fc.Memo<TxnResponseInit> = fc.memo((levels) => {
  const inner = (): fc.Arbitrary<Response> => txn().map((value) => ({ case: 'responseTxn', value }))
  const response = (levels > 1 ? fc.oneof(range, inner()) : range).map((one) => ({ response: one }))
  return fc.record({ succeeded: fc.boolean(), responses: fc.array(response, { maxLength: 4 }) })
})

test('a response serialized in pieces equals the one serialized at once', async () => {
  await fc.assert(
    fc.property(txn(3), (answer) => {
      const fragments = [...jsonFragments({ result: TxnResponse.toJson(answer, lazyLists) })]
      assert.equal(fragments.join(''), JSON.stringify({ result: TxnResponse.toJson(answer) }))
    }),
  )
})

test('a chunked response with asynchronous chunks equals the one serialized at once', async () => {
  const parts = fc.array(fc.record({ kvs, late: fc.boolean() }), { minLength: 1 })
  await fc.assert(
    fc.property(parts, async ([first, ...rest]) => {
      const about = { header: { revision: 7 }, more: true, count: 5 }
      const begun = [{ key: 'first', value: Buffer.from('v') }, ...(first?.kvs ?? [])]
      const left = [
        { part: { ...about, kvs: begun }, late: first?.late },
        ...rest.map(({ kvs, late }) => ({ part: { kvs }, late })),
      ]
      const whole = { ...about, kvs: left.flatMap(({ part }) => part.kvs) }
      const prepare = () => (left[0]?.late === true ? setImmediate() : Promise.resolve())
      const answer = {
        bytes: RangeResponse.size(whole),
        prepare,
        next: () => left.shift()?.part,
        close: () => undefined,
      }
      let text = ''
      for (const fragment of chunkedJson(answer, (part) => RangeResponse.toJson(part, lazyLists)))
        text += (await fragment) ?? ''
      assert.equal(text, JSON.stringify(RangeResponse.toJson(whole)))
    }),
  )
})

test('a list is converted to JSON lazily, as its pieces are requested', () => {
  let reached = 0
  const kv = { key: 'k', value: Buffer.alloc(100_000) }
  const counting = Object.defineProperty({ ...kv }, 'version', { get: () => ++reached })
  const answer = RangeResponse.toJson({ kvs: Array.from({ length: 100 }, () => counting) }, lazyLists)
  const fragments = jsonFragments(answer)
  assert.equal(reached, 0)
  fragments.next()
  const atFirst = reached
  assert.ok(atFirst > 0 && fragments.next().done === false)
  assert.ok(reached < 2 * atFirst + 1, `${reached} reads after the second piece, ${atFirst} after the first`)
})
