/**
 * What the engine needs from a cluster and from the program that runs it. The messages are those of proto/keelson/explorer.proto,
 * which explains their fields. They are repeated here, because the generated code does not run in a browser.
 */
import { errorMessage } from '../../base/error-message.ts'
import { errorTable, type Reason } from '../../rules/errors.ts'
import { escapeBytes } from '../key-files/bytes.ts'

/** The keys of an ordinary transaction, by the default of --max-txn-ops. */
export const txnKeysMax = 128
/** The changes of a member's batch. Encoding its transaction and sending its preview block the event loop. */
export const batchChangesMax = 10_000

export const Action = { Create: 1, Update: 2, Delete: 3, Skip: 4 } as const

export interface Change {
  readonly key: string
  readonly action: number
  readonly before: Uint8Array
  readonly after: Uint8Array
  readonly beforeBytes: number
  readonly afterBytes: number
  readonly offset: number
  readonly beforeLease: bigint
  readonly afterLease: bigint
  readonly hasLiveLease: boolean
  readonly isReleasedLock: boolean
  readonly isLaterWrite: boolean
  readonly isMoved: boolean
}

export interface Revert {
  readonly key: string
  readonly prefix: boolean
  readonly revision: number
  readonly undo?: boolean
  readonly alsoUndo?: readonly number[]
  readonly readableOnly?: boolean
  readonly dropEndedLeases?: boolean
  readonly includeLeased?: boolean
  readonly overwriteLaterWrites?: boolean
  readonly batched?: boolean
  readonly from?: string
  readonly earlierGrowth?: object | undefined
  readonly wholeGrowth?: object | undefined
}

export interface Move {
  readonly from: string
  readonly to: string
  readonly prefix: boolean
  readonly batched?: boolean
  readonly start?: string
  readonly end?: string
}

export type Edit =
  | { readonly case: 'revert'; readonly value: Revert }
  | { readonly case: 'copy'; readonly value: Move }
  | { readonly case: 'rename'; readonly value: Move }
  | { readonly case: 'import'; readonly value: { readonly entries: readonly { key: string; value: Uint8Array }[] } }

export interface EditRequest {
  readonly edit: Edit
  readonly digest?: string
  readonly planRevision?: number
}

export interface Preview {
  readonly header?: { readonly revision: number } | undefined
  readonly changes: readonly Change[]
  readonly unchanged: number
  readonly digest: string
  readonly next: string
  readonly growth?: object | undefined
  readonly hazard: string
  readonly isNamespaced?: boolean
  readonly namespaceHash?: string
}

export interface SizeQuota {
  readonly prefix: string
  /** A limit of 0 means no limit. */
  readonly limits?: { readonly keys: number; readonly bytes: number } | undefined
  readonly usedKeys: number
  readonly usedBytes: number
}

export interface KeyHistory {
  /** The newest first, including deletions. */
  readonly revisions: readonly { readonly modRevision: number }[]
  readonly compactRevision: number
}

export interface Cluster<P extends Preview = Preview> {
  preview(request: EditRequest): Promise<P>
  /** Sends the request at most once. */
  apply(request: EditRequest): Promise<P>
  get(key: string, revision?: number): Promise<{ readonly value: Uint8Array; readonly modRevision: number } | undefined>
  count(key: string, rangeEnd: string, revision: number): Promise<number>
  /** Counts the keys of the range that this very revision has written. */
  countPuts(key: string, rangeEnd: string, revision: number): Promise<number>
  /** Returns at least the newest revision that the key has. */
  readHistory(key: string): Promise<KeyHistory>
  listQuotas(): Promise<readonly SizeQuota[]>
}

export function isWrite({ action }: Change): boolean {
  return action !== Action.Skip
}

export function isDelete({ action }: Change): boolean {
  return action === Action.Delete
}

/** Like `hasReason`, by the error's text, because the console has nothing else. */
export function failedWith(error: unknown, ...reasons: readonly Reason[]): boolean {
  return reasons.some((reason) => errorMessage(error).includes(errorTable[reason].text))
}

/** The size is checked by the client, by the member's gRPC server, by the member's plan, and before the proposal. */
export function exceedsRequestBytes(error: unknown): boolean {
  const texts = /^Attempted to send message|received message larger than max|\(--max-request-bytes\)/
  return failedWith(error, 'RequestTooLarge') || texts.test(errorMessage(error))
}

export function quoteKey(key: string): string {
  return `"${escapeBytes(key.slice(0, 200))}"`
}

export function formatKeyCount(count: number): string {
  return `${count.toLocaleString('en')} ${count === 1 ? 'key' : 'keys'}`
}
