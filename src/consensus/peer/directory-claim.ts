/** The part of the handshake that identifies the sender's data directory. Releases before 0.7 neither send nor read it. */

export interface DirectoryClaim {
  /** The random ID of the sender's directory. */
  readonly id: string
  /** The ID that the sender's cluster has recorded for the receiver, or ''. */
  readonly recordedId: string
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
  text: 'data directory mismatch: one of these two members has started without its data. Mount its volume, or replace that member',
} as const

/** A later release may append fields. */
const claimPattern =
  /^([0-9a-f]{1,16})\.([0-9a-f]{0,16})\.([0-9a-f]{0,16})\.([a-z]{0,32})\.(-?\d{1,15})\.([01])(?:\.|$)/

export function encodeClaim({ id, recordedId, origin, hasKeys }: DirectoryClaim): string {
  return [id, recordedId, origin.id, origin.kind, origin.timeMs, Number(hasKeys)].join('.')
}

/** Returns undefined if the text is malformed. */
export function parseClaim(text: string): DirectoryClaim | undefined {
  const [, id, recordedId = '', originId = '', kind = '', timeMs, hasKeys] = claimPattern.exec(text) ?? []
  if (id === undefined) return undefined
  return { id, recordedId, origin: { id: originId, kind, timeMs: Number(timeMs) }, hasKeys: hasKeys === '1' }
}
