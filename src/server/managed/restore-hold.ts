/**
 * Keeps a restored cluster's client ports closed until the controller has applied the declared users. The backup may hold a password
 * that has been rotated since, or a user who has been removed.
 *
 * The hold is a role that is imported with the backup, and that the controller deletes. As replicated state it applies to every
 * member that joins, and survives a crash of a member or of the controller.
 */

import { Role } from '../../generated/authpb/auth.ts'
import { sleep } from '../../platform/io/clock.ts'
import { restoreHoldRole } from '../../rules/reserved-roles.ts'
import type { Row } from '../../storage/engine/engine.ts'
import { spaceKey } from '../../storage/engine/keyspace.ts'
import type { Host, HostOptions } from '../member/host.ts'

const pollMs = 100

/** Adds the hold to a backup if the permit asks for it. A controller that manages no access does not, because it would never end the hold. */
export function withHold(
  open: HostOptions['backup'],
  permit: { readonly holdsClients?: boolean },
): HostOptions['backup'] {
  if (open === undefined || !permit.holdsClients) return open
  const name = Buffer.from(restoreHoldRole)
  const hold = { key: spaceKey('roles', name), value: Role.encode({ name }) }
  return async () => {
    const state = await open()
    if (state === undefined || state.replica !== undefined) return state
    return {
      ...state,
      scan: (range) => {
        const isInRange = hold.key.compare(range.from) >= 0 && hold.key.compare(range.to) < 0
        return isInRange ? insertRow(state.scan(range), hold) : state.scan(range)
      },
    }
  }
}

/** Keeps the order of the keys, and replaces a row with the same key. */
async function* insertRow(chunks: AsyncIterable<readonly Row[]>, row: Row): AsyncGenerator<readonly Row[]> {
  let isInserted = false
  for await (const rows of chunks) {
    const at: number = isInserted ? -1 : rows.findIndex(({ key }) => key.compare(row.key) >= 0)
    yield at < 0 ? rows : rows.toSpliced(at, rows[at]?.key.equals(row.key) ? 1 : 0, row)
    isInserted ||= at >= 0
  }
  if (!isInserted) yield [row]
}

/** A member that is replacing its state cannot tell, and counts as held. */
export function isHeld({ running }: Pick<Host, 'running'>): boolean {
  return running === undefined || running.machine.auth.permissionsOf(restoreHoldRole) !== undefined
}

/** Call it once the member has caught up. It also resolves when `signal` aborts. */
export async function waitWhileHeld(
  host: Pick<Host, 'running'>,
  { clock, logger }: Pick<HostOptions, 'clock' | 'logger'>,
  signal: AbortSignal,
): Promise<void> {
  if (host.running !== undefined && isHeld(host)) {
    logger.info('serving no clients until the controller has applied the declared users to the restored cluster', {
      advice: "if this lasts, see the condition AccessSynced in 'kubectl keelson k8s status'",
    })
  }
  while (isHeld(host) && !signal.aborted) await sleep(clock, pollMs, signal)
}
