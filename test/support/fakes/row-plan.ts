import { defined } from '../../../src/base/assert.ts'
import { RangeResponse } from '../../../src/generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../../src/state/mvcc/types/key-value.ts'
import type { KeyRow } from '../../../src/state/mvcc/types/requests.ts'
import { RevisionPins } from '../../../src/state/mvcc/types/revision-pins.ts'
import { RowPlan } from '../../../src/state/mvcc/types/row-plan.ts'

/** A plan of one list, with the given batches. `onRead` gets a batch's position, and may throw. */
export function fakeRowPlan(
  batches: readonly (readonly KeyValue[])[],
  { onRead, onClose }: { onRead?(at: number): void; onClose?(): void },
): RowPlan<KeyRow> {
  const measure = (kvs: readonly KeyValue[]) => {
    const encodedBytes = RangeResponse.size({ kvs })
    return { count: kvs.length, encodedBytes, memoryBytes: encodedBytes }
  }
  const list = measure(batches.flat())
  const remaining = batches.entries()
  return new RowPlan(new RevisionPins(), 1, {
    lists: [list],
    memoryBytes: list.memoryBytes,
    nextBatch() {
      const [at, kvs] = defined(remaining.next().value, 'no read follows the last batch')
      const read = () => {
        onRead?.(at)
        return kvs
      }
      return { ...measure(kvs), read }
    },
    onClose: () => onClose?.(),
  })
}
