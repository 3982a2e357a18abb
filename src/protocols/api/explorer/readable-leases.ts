/** etcd's list of leases fails if the caller may not read a key of any lease. This list works for every user. */
import { type KeyspaceReader, notFound, prefixSpan } from '../../../state/mvcc/explore/keyspace-reader.ts'

/** Returns the leases of the keys that the caller may read, which reading those keys would reveal too. */
export async function findReadableLeases(reader: KeyspaceReader): Promise<bigint[]> {
  const { index, revision } = reader
  const leases = new Set<bigint>()
  for await (const slots of reader.slicesInAnyOrder(prefixSpan(''))) {
    for (const slot of slots) {
      const lease = index.slots.leaseOf(slot)
      if (lease !== 0n && index.visibleRecordAt(slot, revision) !== notFound) leases.add(lease)
    }
  }
  return [...leases]
}
