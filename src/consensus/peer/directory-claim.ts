/** The part of the handshake that identifies the sender's data directory. */

export interface DirectoryClaim {
  /** The random ID of the sender's directory. */
  readonly id: string
  /** The ID that the sender's cluster has recorded for the receiver, or ''. */
  readonly recordedId: string
  /** The log index of that record. */
  readonly recordedIndex: number
  /** The records of the sender up to this index are void, which a receiver that was down may not know yet. */
  readonly voidedIndex: number
  /** The ID is '' until the sender has applied its cluster's first entries. */
  readonly origin: { readonly id: string; readonly kind: string; readonly timeMs: number }
  /** True if the sender's store has ever held a key. */
  readonly hasKeys: boolean
}

export interface DirectoryRules {
  /** Returns undefined if this process does not know its directory's ID. */
  claimTo(peerId: bigint): DirectoryClaim | undefined
  rejects(from: bigint, claim: DirectoryClaim): boolean
  /** Called for each rejected stream or snapshot whose sender is authenticated. */
  onRejected(from: bigint, claim: DirectoryClaim): void
}

export const directoryMismatch = {
  status: 409,
  text: 'data directory mismatch: one of these two members is not on the data directory that the other knows. See docs/runbooks.md#wrong-data-directory',
} as const

/** A later release may append fields. */
const claimPattern =
  /^([\w-]{1,64})\.([\w-]{0,64})\.(\d{1,16})\.(\d{1,16})\.(\w{0,64})\.(\w{0,32})\.(-?\d{1,15})\.([01])(?:\.|$)/

export function encodeClaim({ id, recordedId, recordedIndex, voidedIndex, origin, hasKeys }: DirectoryClaim): string {
  return [id, recordedId, recordedIndex, voidedIndex, origin.id, origin.kind, origin.timeMs, Number(hasKeys)].join('.')
}

/** Returns undefined if the text is malformed. */
export function parseClaim(text: string): DirectoryClaim | undefined {
  const [, id, recordedId = '', recorded, voided, originId = '', kind = '', timeMs, keys] =
    claimPattern.exec(text) ?? []
  if (id === undefined) return undefined
  const origin = { id: originId, kind, timeMs: Number(timeMs) }
  return { id, recordedId, recordedIndex: Number(recorded), voidedIndex: Number(voided), origin, hasKeys: keys === '1' }
}
