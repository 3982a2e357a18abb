/**
 * Finds a certification path from a leaf to a trust anchor. The rules that a path must satisfy come from the caller.
 *
 * The partial paths form a tree whose root is the leaf. A worklist holds the links that have not been examined, so that
 * the work is one bounded loop: each turn takes a link, and rejects it, accepts its path, or adds its possible issuers.
 *
 * The order of the worklist decides which paths are found within the bound, so it is part of the set of accepted chains, and
 * must agree with Go's: depth first, anchors before presented certificates, and then by key identifier.
 */
import type { Certificate } from './certificate.ts'
import { CertificateError } from './der.ts'
import type { TrustStore } from './trust-store.ts'

/** The input comes from an unauthenticated peer, and each link can cost a signature check. */
const linksMax = 100

/** The last certificate of a partial path. */
interface PathEnd {
  readonly certificate: Certificate
  /** 0 for the leaf. */
  readonly depth: number
  readonly issued?: PathEnd
}

/** A certificate as the possible issuer of the end of a shorter path. */
interface Link extends PathEnd {
  readonly issued: PathEnd
  readonly isAnchor: boolean
}

/** Each rule throws a `CertificateError` to reject. */
export interface PathRules {
  signature(link: Link): void
  issuer(link: Link): void
  /** @param path from the leaf to a trust anchor */
  path(path: readonly Certificate[]): void
}

export interface IssuerSources {
  readonly anchors: TrustStore
  readonly presented: readonly Certificate[]
}

/** The rules in the order in which a link meets them. The later the rule, the more its error says about the cause. */
const stages = ['signature', 'issuer', 'path'] as const

interface Rejection {
  readonly stage: (typeof stages)[number]
  readonly link: Link
  readonly error: CertificateError
}

/** @throws CertificateError of the link that came closest to a valid path */
export function requirePath(leaf: Certificate, { anchors, presented }: IssuerSources, rules: PathRules): void {
  if (anchors.has(leaf)) {
    rules.path([leaf])
    return
  }
  const distinct = new Map(presented.map((each) => [each.encoded.toString('latin1'), each]))
  const sources = { anchors, presented: [...distinct.values()] }
  const worklist = listLinks({ certificate: leaf, depth: 0 }, sources)
  const rejections: Rejection[] = []
  for (let examined = 0, link = worklist.shift(); link !== undefined; link = worklist.shift()) {
    if (++examined > linksMax)
      throw new CertificateError('x509: signature check attempts limit reached while verifying certificate chain')
    if (closesLoop(link)) continue
    const rejection = examine(link, rules)
    if (rejection !== undefined) rejections.push(rejection)
    else if (link.isAnchor) return
    else worklist.unshift(...listLinks(link, sources))
  }
  throw explain(rejections)
}

/** Returns the links to the certificates that have the name of `issued`'s issuer, the most promising first. */
function listLinks(issued: PathEnd, { anchors, presented }: IssuerSources): Link[] {
  const { issuer, authorityKeyId = '' } = issued.certificate
  // Key identifiers are only a hint: a match comes first, then a missing identifier, then a mismatch.
  const distance = ({ subjectKeyId = '' }: Certificate): number =>
    subjectKeyId === authorityKeyId ? 0 : subjectKeyId === '' || authorityKeyId === '' ? 1 : 2
  const toLinks = (candidates: readonly Certificate[], isAnchor: boolean): Link[] =>
    candidates
      .toSorted((a, b) => distance(a) - distance(b))
      .map((certificate) => ({ certificate, depth: issued.depth + 1, issued, isAnchor }))
  const named = presented.filter(({ subject }) => subject === issuer)
  return [...toLinks(anchors.withSubject(issuer), true), ...toLinks(named, false)]
}

function toPath({ certificate, issued }: PathEnd): Certificate[] {
  return issued === undefined ? [certificate] : [...toPath(issued), certificate]
}

/**
 * Cross-signed copies of one CA must not form a loop. Copies with different alternative names count as different CAs. If only
 * one of two copies has such names, Go looks no further and finds no loop, so that loop ends at `linksMax` here too.
 */
function closesLoop({ certificate: { subject, publicKey, encodedNames }, issued }: Link): boolean {
  const decisive = toPath(issued)
    .filter((other) => other.subject === subject && other.publicKey.encoded.equals(publicKey.encoded))
    .find(({ encodedNames: names }) => names === encodedNames || names === undefined || encodedNames === undefined)
  return decisive !== undefined && decisive.encodedNames === encodedNames
}

function examine(link: Link, rules: PathRules): Rejection | undefined {
  for (const stage of stages) {
    try {
      if (stage !== 'path') rules[stage](link)
      else if (link.isAnchor) rules.path(toPath(link))
    } catch (error) {
      if (error instanceof CertificateError) return { stage, link, error }
      throw error
    }
  }
  return undefined
}

/** Chooses the first rejection of the latest stage. A wrong signature usually means another CA of the same name. */
function explain(rejections: readonly Rejection[]): CertificateError {
  const [closest] = rejections.toSorted((a, b) => stages.indexOf(b.stage) - stages.indexOf(a.stage))
  const unknown = 'x509: certificate signed by unknown authority'
  if (closest === undefined) return new CertificateError(unknown)
  if (closest.stage !== 'signature') return closest.error
  const [why, name] = [closest.error.message, closest.link.certificate.commonName].map((text) => JSON.stringify(text))
  return new CertificateError(
    `${unknown} (possibly because of ${why} while trying to verify candidate authority certificate ${name})`,
  )
}
