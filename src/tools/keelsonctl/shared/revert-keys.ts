/** Reverts a prefix to the keys of an archive or a snapshot. It uses only etcd's API. */
import { createHash } from 'node:crypto'
import { hexId, prefixEnd } from '../../../base/bytes.ts'
import { hasReason } from '../../../base/errors.ts'
import type { Client } from '../../../client/index.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import { KvService, type RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import { EditResponse } from '../../../generated/keelson/explorer.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues } from '../../../platform/command-line/flags.ts'
import type { EditPlan } from '../../../protocols/api/explorer/plan.ts'
import type { KeyValue } from '../../../state/mvcc/types/key-value.ts'
import type { Json } from './json.ts'
import { editReport, rejectAmbiguousPrefix, type revertFlags } from './revert.ts'
import { writeBatches } from './revert-batches.ts'
import type { Session } from './session.ts'

/** Below the defaults of --max-txn-ops and --max-request-bytes. */
export const txnKeysMax = 128
const txnBytesMax = 1 << 20
const pageKeys = 500

export const backupRevertFlags = {
  'only-deleted': bool('only recreate the keys that no longer exist; keep later updates and new keys'),
  'other-cluster': bool('allow a backup of another cluster, such as the one that this cluster was restored from'),
}
export type BackupRevertFlags = FlagValues<typeof revertFlags & typeof backupRevertFlags>

export interface OldKeys {
  /** The revert takes ownership of the map. */
  readonly keys: Map<string, KeyValue>
  /** The cluster of an archive, in hex. */
  readonly clusterId?: string
  /** Name the point that the keys are from, in each output format. */
  readonly description: string
  readonly json: Readonly<Record<string, Json | undefined>>
}

export async function revertKeys(
  session: Session,
  prefix: string,
  { keys: old, clusterId, description, json }: OldKeys,
  flags: BackupRevertFlags,
): Promise<void> {
  const client = await session.client()
  const { header, keys: current } = await readCurrent(client, prefix, flags.exact)
  const targetId = hexId(header?.clusterId ?? 0n)
  if (clusterId !== undefined && targetId !== clusterId && !flags['other-cluster']) {
    throw badArguments(
      `the archive is of cluster ${clusterId}, but --endpoints is cluster ${targetId}: correct it, or add --other-cluster`,
    )
  }
  if (flags['only-deleted']) {
    for (const key of current.keys()) old.delete(key)
    current.clear()
  }
  const print = (edit: EditResponse, dryRun: boolean): Promise<void> => {
    const report = editReport(session, edit, dryRun)
    return session.print({
      simple: () => [...report.simple(), `The old keys are those of ${description}\n`],
      json: () => Object.assign({ ...json }, report.json()),
    })
  }
  const plans = await planRevert(client, current, old, flags['drop-ended-leases'])
  const preview = summarize(plans, header)
  if (flags['dry-run']) return print(preview, true)
  if (flags.digest === '') rejectAmbiguousPrefix(session, prefix, preview)
  else if (flags.digest !== preview.digest)
    throw new Failure(ExitCode.Error, 'the changes differ from the dry run: repeat it, and check them again')
  await print({ ...preview, header: (await apply(session, plans)) ?? header }, false)
}

async function readCurrent(
  client: Client,
  prefix: string,
  exact: boolean,
): Promise<{ readonly header: ResponseHeader | undefined; readonly keys: Map<string, KeyValue> }> {
  const keys = new Map<string, KeyValue>()
  let header: ResponseHeader | undefined
  for (let key: string | undefined = prefix || '\0'; key !== undefined; ) {
    const request = { key, rangeEnd: exact ? '' : prefixEnd(prefix), limit: pageKeys, revision: header?.revision }
    const page: RangeResponse = await client.call(KvService.methods.range, request)
    header ??= page.header
    for (const kv of page.kvs) keys.set(kv.key, kv)
    key = page.more ? `${page.kvs.at(-1)?.key}\0` : undefined
  }
  return { header, keys }
}

/** Returns one plan for each transaction. */
async function planRevert(
  client: Client,
  current: ReadonlyMap<string, KeyValue>,
  old: ReadonlyMap<string, KeyValue>,
  dropEndedLeases: boolean,
): Promise<EditPlan[]> {
  const { EditPlan } = await import('../../../protocols/api/explorer/plan.ts')
  const { readGrantedTtl } = await import('../../../operations/archive/source.ts')
  const leaseExists = new Map<bigint, boolean>()
  for (const { lease } of old.values()) {
    if (lease !== 0n && !leaseExists.has(lease))
      leaseExists.set(lease, (await readGrantedTtl(client, lease)) !== undefined)
  }
  let plan = new EditPlan(Number.POSITIVE_INFINITY)
  const plans = [plan]
  for (const key of [...new Set([...current.keys(), ...old.keys()])].sort()) {
    const wanted = old.get(key)
    const bytes = 2 * key.length + (wanted?.value.length ?? 0)
    if (plan.changes.length >= txnKeysMax || (plan.changes.length > 0 && plan.bytes + bytes > txnBytesMax)) {
      plan = new EditPlan(Number.POSITIVE_INFINITY)
      plans.push(plan)
    }
    plan.restore(key, current.get(key), wanted, { leaseExists: (id) => leaseExists.get(id) === true, dropEndedLeases })
  }
  return plans
}

function summarize(plans: readonly EditPlan[], header: ResponseHeader | undefined): EditResponse {
  const digest = createHash('sha256')
    .update(plans.map((plan) => plan.digest).join())
    .digest('hex')
  const unchanged = plans.reduce((sum, plan) => sum + plan.unchanged, 0)
  return EditResponse.create({ header, changes: plans.flatMap((plan) => plan.changes), unchanged, digest })
}

/** True if the member has a lower --max-request-bytes or --max-txn-ops than a transaction needs. */
function exceedsRequestLimit(error: unknown): boolean {
  return hasReason(error, 'RequestTooLarge', 'TooManyOps') || /received message larger than max/.test(String(error))
}

/** Returns the header of the last transaction, if there was one. Transactions shrink until the member accepts them. */
async function apply(session: Session, plans: readonly EditPlan[]): Promise<ResponseHeader | undefined> {
  const batches = plans.filter(({ txn }) => txn.success.length > 0)
  const total = batches.reduce((sum, { txn }) => sum + txn.success.length, 0)
  let header: ResponseHeader | undefined
  let written = 0
  let keysMax = txnKeysMax
  // A batch that a quota has rejected is sent again, and continues after the keys that it has written.
  const positions = new Map<EditPlan, number>()
  await writeBatches(session, batches, async (plan) => {
    for (let from = positions.get(plan) ?? 0; from < plan.txn.success.length; ) {
      const [compare, success] = [
        plan.txn.compare.slice(from, from + keysMax),
        plan.txn.success.slice(from, from + keysMax),
      ]
      const response = await session.call(KvService.methods.txn, { compare, success }).catch((error: unknown) => {
        if (success.length === 1 || !exceedsRequestLimit(error)) throw error
        keysMax = Math.ceil(success.length / 2)
      })
      if (response === undefined) continue
      if (!response.succeeded) throw new Error('a key has changed in the meantime')
      header = response.header
      written += success.length
      from += success.length
      positions.set(plan, from)
    }
  }).catch((cause: Error) => {
    const progress = `${written} of ${total} keys are reverted: run the command again`
    throw new Failure(ExitCode.Error, `${cause.message}. ${progress}`, { cause })
  })
  return header
}
