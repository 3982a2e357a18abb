import type { Writer } from '../../../operations/lineage/records.ts'
import type { Session } from '../shared/session.ts'

/** Identifies the history of the cluster at the endpoints. */
export async function readConnectedCluster(session: Session): Promise<Writer> {
  const { readWriter } = await import('../../../operations/archive/source.ts')
  return readWriter(await session.client())
}
