/** A member's part of an edit: it previews one transaction, and applies it if the preview still holds. */
import { defined } from '../../base/assert.ts'
import type { ResponseHeaderInit } from '../../generated/etcdserverpb/header.ts'
import type { RequestOp, TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import {
  ChangeAction,
  type EditGrowth,
  type EditRequest,
  type EditResponseInit,
  type KeyChange,
} from '../../generated/keelson/explorer.ts'
import { Code, hasReason } from '../../rules/errors.ts'
import type { KeyspaceReader } from '../../state/mvcc/explore/keyspace-reader.ts'
import type { TxnResult } from '../../state/mvcc/types/requests.ts'
import { measureGrowth } from './growth.ts'
import { EditPlan, invalid, toTxn } from './plan.ts'
import { planEdit } from './plan-from-store.ts'

export interface EditingMember {
  readonly requestBytesMax: number
  /** The reader sees every write that has completed. */
  openReader(): Promise<KeyspaceReader>
  header(revision: number): ResponseHeaderInit
  findHazard(
    forecast: { revision: number; growth: EditGrowth; isOneTransaction: boolean },
    pause: () => Promise<void>,
  ): Promise<string | undefined>
  propose(txn: TxnRequest): Promise<TxnResult>
}

interface Planned {
  readonly plan: EditPlan
  readonly reader: KeyspaceReader
  /** A key that the edit covers, and that was written after the request's `planRevision`. */
  readonly newerKey: string | undefined
}

/** A transaction fails if a key is written between its plan and its commit. The edit is then planned again. */
const attemptsMax = 4
/** The encoding of a nested transaction, besides its comparisons and operations. */
const nestingBytes = 8

export async function previewEdit(member: EditingMember, request: EditRequest): Promise<EditResponseInit> {
  const { plan, reader } = await createPlan(member, request, true)
  const response = describePlan(member, plan, reader.revision)
  if (request.edit?.case !== 'revert') return response
  const revert = request.edit.value
  const growth = revert.wholeGrowth ?? (await measureGrowth(reader, revert, plan))
  if (plan.next !== '' || growth.rowBytes === 0) return { ...response, growth }
  const forecast = { revision: revert.revision, growth, isOneTransaction: revert.earlierGrowth === undefined }
  return { ...response, growth, hazard: await member.findHazard(forecast, () => reader.yieldOneIteration()) }
}

export async function applyEdit(member: EditingMember, request: EditRequest): Promise<EditResponseInit> {
  let reservedBytes = 0
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const planned = await createPlan(member, request, false, reservedBytes)
    const { plan, reader } = planned
    requirePreviewHolds(request, planned)
    if (plan.writes.length === 0) return describePlan(member, plan, reader.revision)
    const hazard = await findGrownHazard(member, request, planned)
    if (hazard !== undefined) return { header: member.header(reader.revision), hazard }
    const isPerKey = reservedBytes > 0
    const result = await member.propose(isPerKey ? renameEachKey(plan) : plan.txn).catch((error: unknown) => {
      if (!hasReason(error, 'LeaseNotFound') || attempt === attemptsMax) throw error
      return undefined
    })
    if (result?.succeeded) {
      const changes = isPerKey ? listRenamed(plan, result) : plan.changes
      return { ...describePlan(member, plan, result.revision), changes }
    }
    if (attempt === attemptsMax - 1 && request.edit?.case === 'rename' && request.planRevision > 0)
      reservedBytes = (nestingBytes * plan.writes.length) / 2
  }
  throw outdated(request)
}

async function createPlan(
  member: EditingMember,
  request: EditRequest,
  isPreview: boolean,
  reservedBytes = 0,
): Promise<Planned> {
  const { edit, namespaceBytes, planRevision } = request
  const reader = await member.openReader()
  // No write is newer than a future revision, so nothing would be protected. A restored cluster can be behind a preview.
  if (planRevision < 0 || planRevision > reader.revision)
    throw invalid(`plan_revision is ${planRevision}, but the cluster is at revision ${reader.revision}: preview again`)
  const batched = edit !== undefined && edit.case !== 'import' && edit.value.batched
  const plan = new EditPlan(member.requestBytesMax - reservedBytes, { batched, namespaceBytes })
  let newerKey: string | undefined
  const onCovered = (slot: number): void => {
    if (planRevision > 0 && reader.lastWriteOf(slot) > planRevision) newerKey ??= reader.index.slots.keyOf(slot)
  }
  await planEdit({ reader, plan, isPreview, onCovered }, request)
  return { plan, reader, newerKey }
}

/** Throws unless the plan destroys only what the preview has shown. */
function requirePreviewHolds(request: EditRequest, { plan, reader, newerKey }: Planned): void {
  const { edit, digest, planRevision } = request
  if (digest === '') throw invalid('an edit needs the digest of its preview')
  const hasLiveSource = planRevision > 0 && (edit?.case === 'copy' || edit?.case === 'rename')
  for (const { change } of planRevision > 0 ? plan.writes : []) {
    // A rename deletes only a key whose current value it has moved.
    if (hasLiveSource && change.action === ChangeAction.DELETE) continue
    if (reader.lastWriteOf(reader.index.find(change.key)) > planRevision)
      throw outdated(request, plan.showKey(change.key))
  }
  if (!hasLiveSource && digest !== plan.digest) throw outdated(request, newerKey && plan.showKey(newerKey))
}

function outdated({ planRevision }: EditRequest, key?: string): { readonly code: Code; readonly message: string } {
  const subject = key === undefined ? 'the keys have' : `the key ${key} has`
  const advice = planRevision > 0 ? '' : ', and nothing was written: preview again'
  return { code: Code.Aborted, message: `keelson: ${subject} changed since the preview${advice}` }
}

/** The store may have grown between the previews of a revert and its first write. */
async function findGrownHazard(
  member: EditingMember,
  { edit }: EditRequest,
  { plan, reader }: Planned,
): Promise<string | undefined> {
  if (edit?.case !== 'revert') return undefined
  const { revision, wholeGrowth: growth, earlierGrowth } = edit.value
  const isOneTransaction = earlierGrowth === undefined && plan.next === ''
  return growth && member.findHazard({ revision, growth, isOneTransaction }, () => reader.yieldOneIteration())
}

/**
 * The last attempt of a rename whose source is being written. Each key is moved by a nested transaction, so a key that is written
 * once more stays behind, and does not stop the others. The writes of a rename are pairs of a put and a delete.
 */
function renameEachKey({ writes }: EditPlan): TxnRequest {
  const puts = writes.filter((_, i) => i % 2 === 0)
  const success = puts.map(({ op }, i): RequestOp => {
    const source = defined(writes[2 * i + 1], 'a rename deletes each key that it has written', i)
    return { request: { case: 'requestTxn', value: { ...toTxn([source]), success: [op, source.op] } } }
  })
  return { ...toTxn(puts), success }
}

function listRenamed({ changes }: EditPlan, { responses }: TxnResult): KeyChange[] {
  return changes.filter((_, i) => {
    const response = responses[Math.floor(i / 2)]
    return response?.case === 'responseTxn' && response.value.succeeded
  })
}

function describePlan(member: EditingMember, plan: EditPlan, revision: number): EditResponseInit {
  const { changes, unchanged, digest, next } = plan
  const header = member.header(revision)
  return { header, changes, unchanged, digest, next, knowsIncludeLeased: true, knowsReleasedLocks: true }
}
