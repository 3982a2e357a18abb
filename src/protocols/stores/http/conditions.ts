/**
 * Conditional requests with `If-Match` and `If-None-Match` (RFC 9110, 13.1). A key's ETag is its mod revision, which
 * lets clients compare and swap.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { HttpError, quoteValue } from './http-error.ts'
import { decodeKeyForDisplay } from './key-path.ts'

/** The mod revision of a key that does not exist. No ETag matches it. */
export const absentRevision = 0

/** The revisions that a header lists, or `*` for every revision of an existing key. */
type Tags = readonly number[] | '*'

export interface Conditions {
  readonly match: Tags | undefined
  readonly noneMatch: Tags | undefined
}

/** The mod revisions between `above` and `below`, both exclusive. */
export interface RevisionInterval {
  readonly above: number
  readonly below: number
}

export function formatEtag(revision: number): string {
  return `"${revision}"`
}

/** Returns undefined for an unconditional request. */
export function parseConditions(headers: IncomingHttpHeaders): Conditions | undefined {
  const match = parseTags(headers['if-match'], 'strong')
  const noneMatch = parseTags(headers['if-none-match'], 'weak')
  return match === undefined && noneMatch === undefined ? undefined : { match, noneMatch }
}

/** Returns the first condition that is false for a key at this mod revision. */
export function findFalseCondition({ match, noneMatch }: Conditions, revision: number): keyof Conditions | undefined {
  if (match !== undefined && !includes(match, revision)) return 'match'
  return noneMatch !== undefined && includes(noneMatch, revision) ? 'noneMatch' : undefined
}

/** Guesses the key's mod revision, so that a write whose conditions hold usually takes one transaction. */
export function guessRevision({ match, noneMatch }: Conditions): number {
  if (match !== undefined && match !== '*') return match[0] ?? absentRevision
  return noneMatch === '*' ? absentRevision : Number.MAX_SAFE_INTEGER - 1
}

/** Returns an interval around `revision` in which the conditions hold. It is empty if they are false at `revision`. */
export function findSatisfyingInterval(conditions: Conditions, revision: number): RevisionInterval {
  if (findFalseCondition(conditions, revision) !== undefined) return { above: absentRevision, below: absentRevision }
  const { match, noneMatch = [] } = conditions
  if ((match !== undefined && match !== '*') || noneMatch === '*') return { above: revision - 1, below: revision + 1 }
  let above = match === '*' ? absentRevision : absentRevision - 1
  let below = Number.MAX_SAFE_INTEGER
  for (const excluded of noneMatch) {
    if (excluded < revision) above = Math.max(above, excluded)
    else below = Math.min(below, excluded)
  }
  return { above, below }
}

/** The 412 response for a key at this mod revision. */
export function preconditionFailed(key: string, revision: number): HttpError {
  const name = quoteValue(decodeKeyForDisplay(key))
  if (revision === absentRevision) return new HttpError(412, `${name} does not exist`)
  return new HttpError(412, `${name} was last modified at revision ${revision}`, { etag: formatEtag(revision) })
}

/** @throws HttpError if a request that does not write exactly one key has a condition */
export function rejectConditions(headers: IncomingHttpHeaders): void {
  if (parseConditions(headers) === undefined) return
  throw new HttpError(400, 'If-Match and If-None-Match apply to one key: write exactly one key, or remove the header')
}

function includes(tags: Tags, revision: number): boolean {
  return revision !== absentRevision && (tags === '*' || tags.includes(revision))
}

/** Parses a list of ETags, and omits those that can never match. Missing quotes are accepted: shells strip them. */
function parseTags(header: string | undefined, comparison: 'strong' | 'weak'): Tags | undefined {
  if (header === undefined) return undefined
  if (header.trim() === '*') return '*'
  // A quoted tag may contain commas.
  return (header.match(/(?:W\/)?"[^"]*"|[^\s,]+/g) ?? []).flatMap((tag) => {
    const [, weak, digits] = /^(W\/)?"?([1-9]\d{0,14})"?$/.exec(tag) ?? []
    return digits === undefined || (weak !== undefined && comparison === 'strong') ? [] : [Number(digits)]
  })
}
