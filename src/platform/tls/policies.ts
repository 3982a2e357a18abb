/**
 * Certificate policy processing (RFC 5280, 6.1) for a verifier that accepts any policy.
 *
 * Such a verifier only needs to know whether some policy survives down to the leaf, and only if a CA requires an
 * explicit policy. This module therefore keeps only the deepest level of the policy tree.
 */
import type { Certificate } from './certificate.ts'

const anyPolicy = '2.5.29.32.0'

/** For each policy that is valid at one depth, the policies that satisfy it in the next certificate. */
type Level = Map<string, readonly string[]>

/** @param chain from the leaf to the trust anchor, whose own policies do not count */
export function hasValidPolicies(chain: readonly Certificate[]): boolean {
  const path = chain.slice(0, -1).reverse()
  let level: Level = new Map([[anyPolicy, [anyPolicy]]])
  // How many more certificates may follow before each restriction applies.
  let untilExplicit = chain.length
  let untilNoMapping = chain.length
  let untilNoAny = chain.length
  for (const certificate of path) {
    const isLeaf = certificate === chain[0]
    const isSelfIssued = certificate.issuer === certificate.subject
    level = nextLevel(level, certificate.policies, untilNoAny > 0 || (isSelfIssued && !isLeaf))
    if (isLeaf) return level.size > 0 || (untilExplicit > 1 && certificate.requireExplicitPolicy !== 0)
    if (!applyMappings(level, certificate, untilNoMapping > 0)) return false
    const countDown = (left: number, limit = left): number => Math.min(isSelfIssued ? left : left - 1, limit)
    untilExplicit = countDown(untilExplicit, certificate.requireExplicitPolicy)
    untilNoMapping = countDown(untilNoMapping, certificate.inhibitPolicyMapping)
    untilNoAny = countDown(untilNoAny, certificate.inhibitAnyPolicy)
  }
  return true
}

function nextLevel(level: Level, policies: readonly string[], allowsAny: boolean): Level {
  const expected = new Set([...level.values()].flat())
  const named = policies.filter((policy) => policy !== anyPolicy && (expected.has(policy) || level.has(anyPolicy)))
  const inherited = allowsAny && policies.includes(anyPolicy) ? expected : []
  return new Map([...named, ...inherited].map((policy) => [policy, [policy]]))
}

/** False if a mapping involves anyPolicy, which is forbidden. */
function applyMappings(level: Level, { policies, policyMappings }: Certificate, isAllowed: boolean): boolean {
  if (policies.length === 0) return true
  const mapped = new Map<string, string[]>()
  for (const [from, to] of policyMappings) {
    if (!isAllowed) level.delete(from)
    else if (from === anyPolicy || to === anyPolicy) return false
    else if (mapped.get(from)?.push(to) === undefined) mapped.set(from, [to])
  }
  for (const [from, to] of mapped) if (level.has(from) || level.has(anyPolicy)) level.set(from, to)
  return true
}
