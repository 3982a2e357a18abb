import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeCall, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { fakeRowPlan } from '../../../../test/support/fakes/row-plan.ts'
import { RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import { placeholderKv } from '../../../state/mvcc/types/key-value.ts'
import { DeferredResponse } from './chunked-range.ts'
import { ClientRead } from './client-read.ts'

test('the chunks of any batches add up to the whole response, and closing frees the pin and the memory', async () => {
  const batch = fc.array(fc.constantFrom(0, 10, 70_000, 140_000), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(fc.array(batch, { minLength: 1, maxLength: 3 }), async (drawn) => {
      const batches = drawn.map((sizes, i) =>
        sizes.map((bytes, j) => ({
          key: `${i}/${j}`,
          createRevision: 2,
          modRevision: 3,
          version: 2,
          value: Buffer.alloc(bytes),
          lease: 0n,
        })),
      )
      const kvs = batches.flat()
      const summary = { header: { revision: 7 }, more: true, count: 100, kvs: [placeholderKv] }
      const freed = new Set<string>()
      const deferred = fakeRowPlan(batches, { onClose: () => freed.add('pin') })
      const { resources } = fakeMemberPort()
      const read = new ClientRead(resources, new FakeCall())
      read.hold(read.chunkBytes)
      const response = new DeferredResponse(deferred, { case: 'responseRange', value: summary }, read)
      const chunks: Buffer[] = []
      for (let i = 0; i <= kvs.length; i++) {
        await response.prepare()
        chunks.push(response.nextEncoded() ?? Buffer.alloc(0))
      }
      const whole = RangeResponse.encode({ ...summary, kvs })
      assert.ok(Buffer.concat(chunks).equals(whole))
      response.close()
      if (resources.memory.usedBytes === 0) freed.add('memory')
      assert.deepEqual([response.bytes, freed], [whole.length, new Set(['pin', 'memory'])])
    }),
    { numRuns: 40 },
  )
})
