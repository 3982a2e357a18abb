import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Command } from '../../../generated/keelson/raft.ts'
import { decodeCommandBody, etcdEncodedSize, readCommandTerm } from './command-prefix.ts'
import { Proposals } from './proposals.ts'

const nothing = () => undefined
const request = { case: 'put', value: { key: 'a', value: Buffer.from('1') } } as never

function proposals(memberId = 0x1234_5678_9abc_def0n): Proposals {
  return new Proposals({ memberId, wallMs: 1_700_000_000_000 })
}

test('an id is the low 16 bits of the member id followed by a counter', () => {
  const of = proposals()
  const first = Command.decode(of.wait(of.encode(request), 0, nothing).data).id
  const second = of.newId()
  assert.equal(first >> 48n, 0xdef0n)
  assert.equal(second - first, 1n)
  assert.equal(first & 0xffff_ffff_ffffn, (1_700_000_000_000n % 2n ** 40n) << 8n)
})

// The sizes are those of etcd's InternalRaftRequest for members with these ids.
const sizeRows = [
  { name: 'a member with a high id', memberId: 0xdef0n, want: 8 + 14 },
  { name: 'a member with a low id', memberId: 0x694dn, want: 8 + 13 },
  { name: 'an authenticated caller', memberId: 0x694dn, username: 'root', want: 8 + 13 + 6 + 2 },
]
for (const { name, memberId, username, want } of sizeRows) {
  test(`a command's size matches etcd's: ${name}`, () => {
    const header = username === undefined ? undefined : { username, authRevision: 3 }
    assert.equal(etcdEncodedSize(proposals(memberId).encode(request, header), header !== undefined), want)
  })
}

test('an entry with the proposed bytes matches its pending proposal exactly once', () => {
  const of = proposals()
  const data = of.encode(request)
  of.wait(data, 0, nothing)
  assert.equal(of.take(Buffer.from(data))?.finish, nothing)
  assert.equal(of.take(data), undefined)
  assert.equal(of.count, 0)
})

test("another member's entry matches no proposal, even if the 16 member bits are equal", () => {
  const of = proposals()
  const data = of.encode(request)
  of.wait(data, 0, nothing)
  const twin = Command.encode({
    id: data.readBigUInt64LE(1),
    request: { case: 'put', value: { key: 'b', value: Buffer.alloc(0) } } as never,
  })
  assert.equal(of.take(twin), undefined)
  assert.equal(of.take(proposals(1n).encode(request)), undefined)
  assert.equal(of.take(Buffer.from([9, 1])), undefined)
  assert.equal(of.count, 1)
})

test('only proposals that have waited too long are removed, oldest first', () => {
  const of = proposals()
  const ages = [10, 20, 30]
  for (const sinceMs of ages) {
    const data = of.encode(request)
    of.wait(data, sinceMs, nothing)
  }
  assert.deepEqual(
    of.takeOlder(25).map(({ sinceMs }) => sinceMs),
    [10, 20],
  )
  assert.equal(of.count, 1)
})

test('a command carries its term, and one lost in an earlier term is proposed again with different bytes', () => {
  const of = proposals()
  const data = of.encode(request)
  const proposal = of.wait(data, 0, nothing)
  assert.deepEqual(of.lostBeforeTerm(9), [], 'not proposed yet')
  const [first] = of.stampForTerm([proposal], 2 ** 32 + 7)
  assert.ok(first !== undefined)
  assert.equal(readCommandTerm(first), 2 ** 32 + 7)
  assert.equal(Command.decode(first).term, 2n ** 32n + 7n)
  assert.deepEqual(of.lostBeforeTerm(2 ** 32 + 7), [], 'its term still runs')
  assert.deepEqual(of.lostBeforeTerm(2 ** 32 + 8), [proposal])
  assert.deepEqual(of.lostBeforeTerm(2 ** 32 + 9), [], 'it is not on its way')
  const [second] = of.stampForTerm([proposal], 2 ** 32 + 9)
  assert.ok(second !== undefined)
  assert.equal(readCommandTerm(first), 2 ** 32 + 7, 'what stands in a log does not change')
  assert.equal(of.take(first), undefined)
  assert.equal(of.take(second)?.finish, nothing)
  assert.deepEqual(of.stampForTerm([proposal], 2 ** 32 + 10), [], 'nobody waits any more')
})

test('a proposal that the core did not accept is not considered lost with its term', () => {
  const of = proposals()
  const data = of.encode(request)
  const proposal = of.wait(data, 0, nothing)
  of.stampForTerm([proposal], 3)
  assert.deepEqual(of.markNotAccepted([proposal]), [proposal])
  assert.deepEqual(of.lostBeforeTerm(4), [])
  of.takeAll()
  assert.deepEqual(of.markNotAccepted([proposal]), [], 'nobody waits any more')
})

test("a command's request is decoded with or without a leading id and term", () => {
  const own = proposals().encode(request)
  const others = [
    Command.encode({ request }),
    Command.encode({ id: 7n, request }),
    Command.encode({ term: 7n, request }),
  ]
  for (const data of [own, ...others]) assert.deepEqual(decodeCommandBody(data).request, Command.decode(data).request)
  assert.equal(decodeCommandBody(own).request?.case, 'put')
})

test('pending proposals are found in any completion order, however many ids are allocated between them', async () => {
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.constant({ kind: 'wait' as const, by: 0 }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('take' as const), by: fc.nat() }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('ids' as const), by: fc.integer({ min: 1, max: 3000 }) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('older' as const), by: fc.nat(5) }) },
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const of = proposals()
      let waiting: { data: Buffer; sinceMs: number }[] = []
      for (const [nowMs, { kind, by }] of steps.entries()) {
        if (kind === 'ids') for (let i = 0; i < by; i++) of.newId()
        else if (kind === 'wait') {
          // A hundred at a time, so that together with the ids they outgrow the initial ring.
          for (let i = 0; i < 100; i++) waiting.push(of.wait(of.encode(request), nowMs, nothing))
        } else if (kind === 'older') {
          const before = nowMs - by
          const old = waiting.filter(({ sinceMs }) => sinceMs < before)
          waiting = waiting.filter(({ sinceMs }) => sinceMs >= before)
          assert.deepEqual(of.takeOlder(before), old)
        } else if (waiting.length > 0) {
          const [one] = waiting.splice(by % waiting.length, 1)
          assert.ok(one !== undefined)
          assert.equal(of.take(Buffer.from(one.data)), one)
          assert.equal(of.take(one.data), undefined)
        }
        assert.equal(of.count, waiting.length)
      }
      assert.deepEqual(of.takeAll(), waiting)
    }),
    { numRuns: 50 },
  )
})

test('commands do not keep alive the Buffers that were allocated between them', () => {
  const of = proposals()
  const blocks = new Set<ArrayBufferLike>()
  for (let i = 0; i < 100; i++) {
    blocks.add(of.encode(request).buffer)
    Buffer.allocUnsafe(4_000)
  }
  assert.equal(blocks.size, 1)
})
