/**
 * Checks that the source still has the archived history.
 *
 * The archiver has no store that it could hash. Instead it remembers the source's own HashKV at a recent revision, and
 * a digest of the rows that it has archived since. A later connection must return the same hash and the same rows. If
 * the source has compacted in between, its hash has changed, and only the rows that remain can be compared.
 */
import { createHash } from 'node:crypto'
import type { Event } from '../../generated/mvccpb/kv.ts'
import { realClock } from '../../platform/io/clock.ts'
import { HistoryMismatch } from '../follower/errors.ts'
import { checkHash } from '../follower/hash-check.ts'
import type { RemoteMember, RevisionHash } from '../follower/remote-member.ts'
import { HistoryCompacted, RevisionStream } from '../follower/revision-stream.ts'
import { digestRow, encodeEventRow } from './rows.ts'
import type { HistoryProof, Position } from './segment.ts'

/** Adds events to a digest, or removes them again. It is an XOR, so that it does not depend on how they are batched. */
export function digestEvents(digest: string, events: readonly Event[]): string {
  let sum = BigInt(`0x${digest}`)
  for (const event of events) {
    const hash = createHash('sha256').update(`${event.kv?.modRevision} `).update(encodeEventRow(event))
    sum ^= hash.digest().readBigUInt64BE()
  }
  return sum.toString(16)
}

/** Returns the digest of the rows that `later` covers and `earlier` does not. */
export function subtractDigest(later: string, earlier: string): string {
  return (BigInt(`0x${later}`) ^ BigInt(`0x${earlier}`)).toString(16)
}

/**
 * Returns the source's hash at the proof's revision, if it could be compared.
 * @throws HistoryMismatch
 */
export function checkProofHash(
  source: RemoteMember,
  proof: HistoryProof,
  signal: AbortSignal,
): Promise<RevisionHash | undefined> {
  const expect = async (compactRevision: number) => (compactRevision === proof.compactRevision ? proof.hash : undefined)
  return checkHash(source, { revision: proof.revision, expect, clock: realClock, signal })
}

/**
 * Reads archived revisions from the source again: those after the proof, or else the last one.
 * @throws HistoryMismatch
 */
export async function checkArchivedRows(source: RemoteMember, position: Position): Promise<void> {
  const { proof, revision, lastRowDigest } = position
  if (proof !== undefined && proof.revision < revision) {
    try {
      if ((await rereadRows(source, proof.revision, revision)).digest === proof.rowsDigest) return
      throw new HistoryMismatch(
        `the cluster's revisions ${proof.revision + 1} to ${revision} differ from the archived ones`,
      )
    } catch (error) {
      if (!(error instanceof HistoryCompacted)) throw error
    }
  }
  if (lastRowDigest === '') return
  const { last } = await rereadRows(source, revision - 1, revision)
  if (last === undefined || digestRow(encodeEventRow(last)) !== lastRowDigest) {
    throw new HistoryMismatch(`revision ${revision} of the cluster differs from the archived one`)
  }
}

/** A watch that waits for a revision which the source does not deliver is given up after this long without data. */
const silenceMs = 300_000

async function rereadRows(source: RemoteMember, after: number, until: number) {
  using stream = new RevisionStream(source, { after })
  let digest = '0'
  for (;;) {
    const timer = realClock.setTimer(silenceMs, () => stream[Symbol.dispose]())
    for (const { revision, events } of await stream.read().finally(() => timer.cancel())) {
      digest = digestEvents(digest, events)
      if (revision === until) return { digest, last: events.at(-1) }
    }
  }
}
