/** Name constraints (RFC 5280, 4.2.1.10). As in Go, they apply to subject alternative names, not to the subject. */
import { isIP } from 'node:net'
import { CertificateError, type DerReader, malformed, Tag } from './der.ts'
import { type CertificateNames, formatIp, groupNames, isDomain } from './names.ts'
import { containsAddress, isNetwork, isPermittedAddress } from './networks.ts'
import { parseUriHost } from './uri.ts'

export interface NameConstraints {
  readonly permitted: CertificateNames
  readonly excluded: CertificateNames
}

/** @throws CertificateError */
export function parseNameConstraints(extension: DerReader): NameConstraints {
  const fields = extension.enter()
  const subtrees = (number: number) =>
    fields.enterIfNext(Tag.contextConstructed + number)?.all((list) => list.enter().element()) ?? []
  const permitted = subtrees(0)
  const excluded = subtrees(1)
  const { dns, emails, uris, ips } = groupNames([...permitted, ...excluded])
  const isSubtree = (domain: string): boolean => isDomain(domain.replace(/^\.(?=.)/, ''))
  const isValid =
    extension.isEmpty &&
    fields.isEmpty &&
    permitted.length + excluded.length > 0 &&
    dns.every(isSubtree) &&
    uris.every((domain) => isSubtree(domain) && isIP(domain) === 0) &&
    emails.every((email) => (email.includes('@') ? parseMailbox(email) !== undefined : isSubtree(email))) &&
    ips.every(isNetwork)
  if (!isValid) throw malformed('name constraints')
  return { permitted: groupNames(permitted), excluded: groupNames(excluded) }
}

/** Checks the names of a certificate against the constraints of a CA above it. @throws CertificateError */
export function checkNameConstraints(names: CertificateNames, { permitted, excluded }: NameConstraints): void {
  const check = <T>(what: string, pick: (set: CertificateNames) => readonly T[], matches: Matcher<T>): void => {
    if (pick(permitted).length > 0 && !pick(permitted).some((subtree) => matches(subtree, false))) {
      throw violation(`${what} is not permitted by any constraint`)
    }
    if (pick(excluded).some((subtree) => matches(subtree, true))) throw violation(`${what} is excluded by a constraint`)
  }
  for (const ip of names.ips) {
    const isPermitted = isPermittedAddress(permitted.ips, ip)
    const matches: Matcher<Buffer> = (network, isExclusion) =>
      isExclusion ? containsAddress(network, ip) : isPermitted
    check(`IP address "${formatIp(ip)}"`, ({ ips }) => ips, matches)
  }
  for (const name of names.dns) {
    const what = `DNS name ${JSON.stringify(name)}`
    if (!isDomain(name)) throw violation(`${what} cannot be parsed`)
    check(what, ({ dns }) => dns, domainMatcher(name))
  }
  for (const uri of names.uris) {
    const what = `URI ${JSON.stringify(uri)}`
    const host = /^([^:[\]]*)(?::\d*)?$/.exec(parseUriHost(uri) ?? '')?.[1] ?? ''
    const isName = host !== '' && isDomain(host) && isIP(host) === 0
    if (!isName) throw violation(`${what} cannot be matched against constraints`)
    check(what, ({ uris }) => uris, domainMatcher(host))
  }
  for (const email of names.emails) {
    const what = `email address ${JSON.stringify(email)}`
    const mailbox = parseMailbox(email)
    if (mailbox === undefined) throw violation(`${what} cannot be parsed`)
    check(what, ({ emails }) => emails, mailboxMatcher(mailbox))
  }
}

type Matcher<T> = (subtree: T, isExclusion: boolean) => boolean

/** `example.com` matches itself and its subdomains, `.example.com` only subdomains, and '' every name. */
function domainMatcher(given: string): Matcher<string> {
  const name = given.toLowerCase()
  const parent = (domain: string): string => domain.replace(/^[^.]*/, '')
  return (constraint, isExclusion) => {
    const subtree = constraint.toLowerCase()
    if (subtree === '' || name === subtree || name.endsWith(subtree.startsWith('.') ? subtree : `.${subtree}`))
      return true
    // `*.example.com` could stand for an excluded `secret.example.com`.
    return isExclusion && name.startsWith('*') && parent(name) !== '' && parent(name) === parent(subtree)
  }
}

interface Mailbox {
  readonly local: string
  readonly domain: string
}

function mailboxMatcher({ local, domain }: Mailbox): Matcher<string> {
  const matchesDomain = domainMatcher(domain)
  return (subtree, isExclusion) => {
    const exact = parseMailbox(subtree)
    return exact === undefined ? matchesDomain(subtree, isExclusion) : exact.local === local && exact.domain === domain
  }
}

/** RFC 5321, 4.1.2. The local part is unquoted and the domain is in lower case. */
function parseMailbox(text: string): Mailbox | undefined {
  const [, quoted, atom, domain] =
    /^(?:"((?:[^"\\\0\t\r\n]|\\[^\0\r\n])*)"|((?:[\w!#$%&'*+\-/=?^`{|}~.]|\\.)+))@(.*)$/s.exec(text) ?? []
  const local = (quoted ?? atom ?? '').replace(/\\(.)/gs, '$1')
  if (domain === undefined || !isDomain(domain) || (atom !== undefined && local.split('.').includes('')))
    return undefined
  return { local, domain: domain.toLowerCase() }
}

function violation(detail: string): CertificateError {
  return new CertificateError(
    `x509: a root or intermediate certificate is not authorized to sign for this name: ${detail}`,
  )
}
