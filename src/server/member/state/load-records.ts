/**
 * Loads the users, members and alarms of a state.
 *
 * A member that opens halted only votes, appends, and shows its newest rows. For that it needs the applied record, the
 * cluster's version and its own revision. Whatever else is damaged gets a substitute that grants nothing.
 */
import { AuthStore } from '../../../state/auth/auth-store.ts'
import { Alarms } from '../../../state/cluster/alarms.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { Membership } from '../../../state/cluster/membership.ts'
import {
  type Applied,
  decodeApplied,
  newestRevision,
  RowCounter,
  verifyRowCounts,
} from '../../../storage/engine/applied.ts'
import { hasLostRows, isStateDamage } from '../../../storage/engine/damage.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { type SpaceName, spaceRange } from '../../../storage/engine/keyspace.ts'

interface Records {
  readonly auth: AuthStore
  readonly membership: Membership
  readonly alarms: Alarms
}

/** Adds the rows to `counts`, for the caller to verify. */
export async function loadRecords(engine: Engine, counts: RowCounter): Promise<Records> {
  const records = { auth: new AuthStore(counts), membership: new Membership(counts), alarms: new Alarms(counts) }
  for (const part of Object.values(records)) await part.restore(engine)
  return records
}

/**
 * @param loadFailure the damage that has failed a complete load
 * @throws StorageError if too little is intact to vote
 */
export async function loadIntactRecords(engine: Engine, applied: Applied, loadFailure: Error): Promise<Records> {
  const tryToLoad = async <Part extends Records[keyof Records]>(
    Kind: new (counts: RowCounter) => Part,
    spaces: readonly SpaceName[],
  ): Promise<Part | undefined> => {
    const counts = new RowCounter()
    const part = new Kind(counts)
    try {
      await part.restore(engine)
      verifyRowCounts(applied.rows, counts, engine.directory, spaces)
      return part
    } catch (error) {
      if (!isStateDamage(error)) throw error
      engine.damage.report(error)
      return undefined
    }
  }
  await requireAllRows(engine, applied, 'cluster')
  if (hasLostRows(loadFailure)) await requireRevision(engine, applied)
  return {
    auth: (await tryToLoad(AuthStore, ['users', 'roles', 'authSettings'])) ?? AuthStore.denyingAll(new RowCounter()),
    membership: (await tryToLoad(Membership, ['members', 'removedMembers'])) ?? (await loadMemberIds(engine, applied)),
    alarms: (await tryToLoad(Alarms, ['alarms'])) ?? new Alarms(new RowCounter()),
  }
}

async function loadMemberIds(engine: Engine, { confState }: Applied): Promise<Membership> {
  const { voters, learners } = decodeConfState(confState)
  const membership = new Membership(new RowCounter())
  await membership.restoreIds(engine, voters, learners)
  return membership
}

/**
 * Requires that the newest revision is not among the lost rows. It may have carried a later applied record, and too low a
 * revision would look like another history. The record on the newest row shows whether more revisions followed that row.
 */
async function requireRevision(engine: Engine, applied: Applied): Promise<void> {
  await requireAllRows(engine, applied, 'history')
  const newest = await newestRevision(engine)
  const note = newest && (await engine.readRowNote?.(newest))
  const revisionsIn = ({ rows }: Applied): number => new RowCounter(rows).of('revisions')
  const isLast = note !== undefined && revisionsIn(decodeApplied(note)) === revisionsIn(applied)
  if (!isLast) await requireAllRows(engine, applied, 'revisions')
}

async function requireAllRows(engine: Engine, { rows }: Applied, space: SpaceName): Promise<void> {
  const counts = new RowCounter()
  counts.add(space, await engine.count(spaceRange(space)))
  verifyRowCounts(rows, counts, engine.directory, [space])
}
