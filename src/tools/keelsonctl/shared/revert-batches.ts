/** Writes the transactions of a revert, in the order and at the pace that the quotas allow. */
import { writeWithinQuotas } from '../../../base/edit-order.ts'
import { ChangeActionName, type KeyChangeInit } from '../../../generated/keelson/explorer.ts'
import { QuotasService } from '../../../generated/keelson/quota.ts'
import { createBulkWriter } from './bulk-writer.ts'
import type { Session } from './session.ts'

interface Batch {
  readonly changes: readonly KeyChangeInit[]
}

/** The batches must be sorted by key. */
export function writeBatches<B extends Batch>(
  session: Session,
  batches: readonly B[],
  send: (batch: B) => Promise<void>,
): Promise<void> {
  const write = createBulkWriter(session)
  return writeWithinQuotas(batches, {
    changesOf: ({ changes }) =>
      changes.map(({ key = '', action = 0, beforeBytes = 0, afterBytes = 0 }) => ({
        key,
        action: ChangeActionName[action],
        beforeBytes,
        afterBytes,
      })),
    listQuotas: async () => (await session.call(QuotasService.methods.quotaList, {})).quotas,
    write: (batch) => write(() => send(batch)),
  })
}
