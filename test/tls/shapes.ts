/** Certificate shapes and etcd's verdict on each. Every shape has CAs of its own, so that all of them can share one trust file. */
import { generateKeyPairSync } from 'node:crypto'
import {
  altNames,
  authorityKeyId,
  basicConstraints,
  ca,
  critical,
  der,
  directory,
  dns,
  type Extension,
  ecKeys,
  email,
  excludes,
  extendedKeyUsage,
  type Issued,
  inhibitsAnyPolicy,
  ip,
  issue,
  keyUsage,
  leaf,
  loopback,
  mapsPolicy,
  nameOf,
  permits,
  policies,
  requiresPolicy,
  rsaKeys,
  sequence,
  subjectKeyId,
  type Template,
  uri,
} from '../support/issue-certificate.ts'

export type Role = 'server' | 'client'

interface Pki {
  /** What the verifier has in its trust file. */
  readonly trusted: readonly Issued[]
  /** What the peer presents, leaf first. */
  readonly chain: readonly [Issued, ...Issued[]]
  /** The host that is dialed. Default: 127.0.0.1. */
  readonly host?: string
}

export interface Shape extends Pki {
  readonly name: string
  readonly acceptedAs: readonly Role[]
}

const having = (...extensions: Extension[]): Template => ({ extensions })

/** A trusted root and a leaf. */
function direct(leafTemplate: Template = {}, rootTemplate: Template = {}): Pki {
  return under(ca(undefined, rootTemplate), leafTemplate)
}

function under(anchor: Issued, leafTemplate: Template = {}): Pki {
  return { trusted: [anchor], chain: [leaf(anchor, leafTemplate)] }
}

/** A trusted root, and a leaf that is presented with its intermediate. */
function tiered(middle: Template = {}, leafTemplate: Template = {}, rootTemplate: Template = {}): Pki {
  const root = ca(undefined, rootTemplate)
  return through(root, ca(root, middle), leafTemplate)
}

function through(root: Issued, middle: Issued, leafTemplate: Template = {}): Pki {
  return { trusted: [root], chain: [leaf(middle, leafTemplate), middle] }
}

const pinned = (certificate: Issued): Pki => ({ trusted: [certificate], chain: [certificate] })
const alsoSending = (pki: Pki, ...more: Issued[]): Pki => ({ ...pki, chain: [...pki.chain, ...more] })
const atLocalhost = (pki: Pki): Pki => ({ ...pki, host: 'localhost' })
const reissued = ({ name, keys }: Issued, by?: Issued, template: Template = {}): Issued =>
  ca(by, { ...template, name, keys })

/** Gives a shape a root and an intermediate to arrange. */
function arranged(build: (root: Issued, middle: Issued) => Pki): Pki {
  const root = ca()
  return build(root, ca(root))
}

const expired: Template = { validity: [-3, -2] }
const unknown: Extension = { id: '1.3.6.1.4.1.99999.1', value: der(0x05) }
const rsa2048 = rsaKeys(2048)
const rsa1024 = rsaKeys(1024)
const rsa768 = rsaKeys(768)
const policyA = '1.2.3.1'
const policyB = '1.2.3.2'
const anyPolicy = '2.5.29.32.0'
const named = (...names: Buffer[]): Template => having(altNames(loopback, ...names))

const accepted: Readonly<Record<string, Pki>> = {
  'a leaf of a root': direct(),
  'a leaf with its intermediate': tiered(),
  'only the issuing CA is trusted': under(ca(ca())),
  'only the issuing CA is trusted, and the whole chain is sent': arranged((root, middle) =>
    alsoSending(under(middle), middle, root),
  ),
  'the issuing CA is trusted, and its expired root is too': arranged((root, middle) => ({
    ...under(middle),
    trusted: [reissued(root, undefined, expired), middle],
  })),
  'a pinned leaf': pinned(leaf(ca())),
  'a pinned leaf signed with SHA-1': pinned(leaf(ca(), { hash: 'sha1' })),
  'a trusted self-signed leaf': pinned(leaf()),
  'a trusted self-signed leaf that may not sign certificates': pinned(
    leaf(undefined, having(keyUsage('digitalSignature'), basicConstraints(false))),
  ),
  'a leaf that is a CA': direct(having(basicConstraints(true), keyUsage('keyCertSign'))),
  'a leaf with the subject of its CA': direct({ name: nameOf('same subject') }, { name: nameOf('same subject') }),

  'keyEncipherment and dataEncipherment, RSA': direct({
    keys: rsa2048,
    ...having(keyUsage('keyEncipherment', 'dataEncipherment')),
  }),
  'keyEncipherment and dataEncipherment, ECDSA': direct(having(keyUsage('keyEncipherment', 'dataEncipherment'))),
  'no extended key usage': arranged((root) => ({ trusted: [root], chain: [issue(root, having(altNames(loopback)))] })),
  anyExtendedKeyUsage: direct(having(extendedKeyUsage('any'))),
  'anyExtendedKeyUsage in the intermediate': tiered(having(extendedKeyUsage('any'))),
  'a Netscape certificate type for e-mail': direct(
    having({ id: '2.16.840.1.113730.1.1', value: der(0x03, Buffer.of(5, 0x20)) }),
  ),
  'a CA without key usage': under(issue(undefined, having(basicConstraints(true)))),
  'a CA with an empty key usage': direct({}, having(keyUsage())),
  'a version 1 root': direct({}, { version: 1 }),
  'a trusted version 1 issuing CA': under(ca(ca(), { version: 1 })),
  'path length 0 above a leaf': direct({}, having(basicConstraints(true, 0))),
  'path length 1 above an intermediate': tiered({}, {}, having(basicConstraints(true, 1))),

  'a permitted DNS name': direct(named(dns('A.db.test')), having(critical(permits(dns('db.test'))))),
  'a permitted wildcard': direct(named(dns('*.db.test')), having(permits(dns('.db.test')))),
  'a permitted address': direct({}, having(permits(ip(127, 0, 0, 0, 255, 0, 0, 0)))),
  'a permitted URI and e-mail address': direct(
    named(uri('spiffe://db.test/a'), email('a@db.test')),
    having(permits(uri('db.test'), email('a@DB.test'))),
  ),
  'a common name outside the permitted DNS names': direct(
    { name: nameOf('other.test') },
    having(permits(dns('db.test'))),
  ),
  'a violated directory name constraint that is not critical': direct({}, having(permits(directory('other')))),

  'an expired and a renewed copy of the root': arranged((root) => ({
    ...under(root),
    trusted: [reissued(root, undefined, expired), root],
  })),
  'an expired and a renewed copy of the intermediate': arranged((root, middle) => ({
    trusted: [root],
    chain: [leaf(middle), reissued(middle, root, expired), middle],
  })),
  'two roots with one subject': arranged((root) => ({
    ...under(root),
    trusted: [ca(undefined, { name: root.name }), root],
  })),
  'an intermediate that an untrusted root cross-signed first': arranged((root, middle) => ({
    trusted: [root],
    chain: [leaf(middle), reissued(middle, ca()), middle],
  })),
  'a new root that the trusted root cross-signed': arranged((root, middle) => {
    const old = ca()
    return { trusted: [old], chain: [leaf(middle), middle, root, reissued(root, old)] }
  }),
  'a constrained and an unconstrained path': arranged((root, middle) => ({
    trusted: [root],
    chain: [leaf(middle), reissued(middle, root, having(extendedKeyUsage('code'))), middle],
  })),
  'intermediates out of order': arranged((root, middle) => {
    const lower = ca(middle)
    return { trusted: [root], chain: [leaf(lower), root, middle, lower] }
  }),
  'superfluous certificates': alsoSending(tiered(), ca(undefined, expired), leaf(ca(), { hash: 'sha1' })),
  'a duplicated intermediate': arranged((root, middle) => alsoSending(through(root, middle), middle)),
  'key identifiers that do not match': tiered(having(subjectKeyId(1)), having(authorityKeyId(2))),

  'an unknown extension': direct(having(unknown)),
  'a required policy that the leaf has': tiered(
    having(policies(policyA), requiresPolicy),
    having(critical(policies(policyA))),
  ),
  'a required policy that is mapped': tiered(
    having(policies(policyA), mapsPolicy(policyA, policyB), requiresPolicy),
    having(policies(policyB)),
  ),
  'a required policy under anyPolicy': tiered(having(policies(anyPolicy), requiresPolicy), having(policies(policyB))),
  'serial number 0': direct({ serial: Buffer.of(0) }),
  'valid for a hundred years': direct({ validity: [-1, 36_500] }),

  'a root that signed itself with SHA-1': direct({}, { keys: rsa2048, hash: 'sha1' }),
  'a trusted issuing CA that was signed with SHA-1': arranged((root) => {
    const middle = ca(root, { hash: 'sha1' })
    return alsoSending(under(middle), middle)
  }),
  'RSA with SHA-512': direct({ keys: rsa2048, hash: 'sha512' }, { keys: rsa2048 }),
  'an RSA-PSS signature': direct({ pssSaltBytes: 32 }, { keys: rsa2048 }),
  'a leaf with 1024-bit RSA': direct({ keys: rsa1024 }),
  'a CA with 1024-bit RSA': tiered({ keys: rsa1024 }),
  'P-384 and P-521': direct({ keys: ecKeys('P-521'), hash: 'sha384' }, { keys: ecKeys('P-384') }),
  'a CA with P-224': direct({}, { keys: ecKeys('P-224') }),
  Ed25519: direct({ keys: generateKeyPairSync('ed25519') }, { keys: generateKeyPairSync('ed25519') }),

  'a DNS name in capitals': atLocalhost(direct(having(altNames(dns('LOCALHOST'))))),
  'an IPv4-mapped address': direct(having(altNames(ip(...Array(10).fill(0), 255, 255, 127, 0, 0, 1)))),
  'an empty subject': direct({ name: sequence(), ...having(critical(altNames(loopback))) }),
}

const serverOnly: Readonly<Record<string, Pki>> = {
  'serverAuth only': direct(having(extendedKeyUsage('server'))),
  'serverAuth only in the intermediate': tiered(having(extendedKeyUsage('server'))),
  'serverAuth only in the root': direct({}, having(extendedKeyUsage('server'))),
  'a pinned leaf for serverAuth only': pinned(leaf(undefined, having(extendedKeyUsage('server')))),
}

const clientOnly: Readonly<Record<string, Pki>> = {
  'clientAuth only': direct(having(extendedKeyUsage('client'))),
  'anyExtendedKeyUsage below an intermediate for clientAuth': tiered(
    having(extendedKeyUsage('client')),
    having(extendedKeyUsage('any')),
  ),
  'the host only in the common name': atLocalhost(
    arranged((root) => ({ trusted: [root], chain: [issue(root, { name: nameOf('localhost') })] })),
  ),
  'the host in the common name, and an address': atLocalhost(direct({ name: nameOf('localhost') })),
  'a version 1 leaf': direct({ version: 1, name: nameOf('127.0.0.1') }),
  'another address': direct(having(altNames(ip(127, 0, 0, 2)))),
  'the address as a DNS name': direct(having(altNames(dns('127.0.0.1')))),
  'a bare wildcard': atLocalhost(direct(having(altNames(dns('*'))))),
  'a partial wildcard': atLocalhost(direct(having(altNames(dns('local*'))))),
}

const rejected: Readonly<Record<string, Pki>> = {
  'an untrusted root': { ...direct(), trusted: [] },
  'an untrusted root that is sent along': arranged((root) => ({ trusted: [], chain: [leaf(root), root] })),
  'an untrusted self-signed leaf': { trusted: [], chain: [leaf()] },
  'a missing intermediate': arranged((root, middle) => ({ trusted: [root], chain: [leaf(middle)] })),
  'an impostor with the subject of the root': arranged((root) => ({
    trusted: [root],
    chain: [leaf({ name: root.name, keys: ecKeys() })],
  })),
  'an impostor that sends the real intermediate': arranged((root, middle) => ({
    trusted: [root],
    chain: [leaf({ name: middle.name, keys: ecKeys() }), middle],
  })),
  'an impostor that sends the pinned leaf': arranged((root) => {
    const real = leaf(root)
    return { trusted: [real], chain: [leaf(undefined, { name: real.name }), real] }
  }),
  'a sibling of the pinned leaf': arranged((root) => ({ trusted: [leaf(root)], chain: [leaf(root), root] })),
  'a sibling of the trusted issuing CA': arranged((root, middle) => ({
    ...alsoSending(through(root, middle), root),
    trusted: [ca(root)],
  })),
  'a leaf that the pinned leaf signed': under(leaf()),
  'a leaf that another leaf signed': arranged((root) => through(root, leaf(root))),
  'CAs that only sign each other': arranged((root, middle) => ({
    trusted: [],
    chain: [leaf(middle), middle, reissued(root, middle)],
  })),
  'an issuer name in another string type': arranged((root) => ({
    trusted: [ca(undefined, { name: nameOf('string type'), keys: root.keys })],
    chain: [leaf({ name: nameOf('string type', 0x13), keys: root.keys })],
  })),

  'codeSigning only': direct(having(extendedKeyUsage('code'))),
  'codeSigning only in the intermediate': tiered(having(extendedKeyUsage('code'))),
  'a root without keyCertSign': direct({}, having(keyUsage('digitalSignature'))),
  'an intermediate without keyCertSign': tiered(having(keyUsage('cRLSign'))),
  'a root without basic constraints': under(issue(undefined, having(keyUsage('keyCertSign')))),
  'a root that is not a CA': direct({}, having(basicConstraints(false))),
  'an intermediate that is not a CA': tiered(having(basicConstraints(false))),
  'a version 1 intermediate': tiered({ version: 1 }),
  'path length 0 above an intermediate': tiered({}, {}, having(basicConstraints(true, 0))),
  'path length 0 above a self-issued intermediate': tiered(
    { name: nameOf('rollover') },
    {},
    { name: nameOf('rollover'), ...having(basicConstraints(true, 0)) },
  ),

  'a DNS name that is not permitted': direct(named(dns('notdb.test')), having(permits(dns('db.test')))),
  'the domain itself where only subdomains are permitted': direct(
    named(dns('db.test')),
    having(permits(dns('.db.test'))),
  ),
  'an excluded DNS name': tiered(having(excludes(dns('db.test'))), named(dns('a.DB.test'))),
  'a wildcard that covers an excluded name': direct(named(dns('*.db.test')), having(excludes(dns('a.db.test')))),
  'an address that is not permitted': direct({}, having(permits(ip(10, 0, 0, 0, 255, 0, 0, 0)))),
  'an excluded address': tiered({}, {}, having(excludes(ip(127, 0, 0, 0, 255, 0, 0, 0)))),
  'a URI that is not permitted': direct(named(uri('spiffe://other.test/a')), having(permits(uri('db.test')))),
  'a URI without a host under any constraint': direct(named(uri('urn:a:b')), having(permits(dns('db.test')))),
  'an excluded e-mail address': direct(named(email('a@db.test')), having(excludes(email('db.test')))),
  'an intermediate whose own name is not permitted': tiered(
    having(altNames(dns('other.test'))),
    {},
    having(permits(dns('db.test'))),
  ),
  'a critical directory name constraint': direct(
    { name: nameOf('allowed') },
    having(critical(permits(directory('allowed')))),
  ),

  'an expired leaf': direct(expired),
  'a leaf that is not yet valid': direct({ validity: [1, 2] }),
  'an expired pinned leaf': pinned(leaf(undefined, expired)),
  'an expired intermediate': tiered(expired),
  'an expired root': direct({}, expired),
  'an expired issuing CA': under(ca(ca(), expired)),

  'an unknown critical extension in the leaf': direct(having(critical(unknown))),
  'an unknown critical extension in the intermediate': tiered(having(critical(unknown))),
  'an unknown critical extension in the root': direct({}, having(critical(unknown))),
  'a critical key identifier': direct(having(critical(subjectKeyId(1)))),
  'a duplicated extension': direct(having(unknown, unknown)),
  'a negative serial number': direct({ serial: Buffer.of(0x80, 1) }),
  'a superfluous certificate with a negative serial number': alsoSending(
    direct(),
    ca(undefined, { serial: Buffer.of(0x80, 1) }),
  ),
  'an underscore in a PrintableString': direct({ name: nameOf('a_b', 0x13) }),
  'a DNS name that is not ASCII': direct(named(dns('bücher.test'))),
  'a required policy that the leaf lacks': tiered(having(policies(policyA), requiresPolicy), having(policies(policyB))),
  'a required policy where anyPolicy is inhibited': tiered(
    having(policies(policyA), requiresPolicy, inhibitsAnyPolicy),
    having(policies(anyPolicy)),
  ),

  'a leaf signed with RSA and SHA-1': direct({ hash: 'sha1' }, { keys: rsa2048 }),
  'an intermediate signed with ECDSA and SHA-1': tiered({ hash: 'sha1' }),
  'a leaf signed with MD5': direct({ hash: 'md5' }, { keys: rsa2048 }),
  'a leaf signed with SHA-224': direct({ hash: 'sha224' }),
  'an RSA-PSS signature with a long salt': direct({ pssSaltBytes: 64 }, { keys: rsa2048 }),
  'a leaf with 768-bit RSA': direct({ keys: rsa768 }),
  'a CA with 768-bit RSA': direct({}, { keys: rsa768 }),
  'a leaf with Ed448': direct({ keys: generateKeyPairSync('ed448') }),
  'a CA with Ed448': direct({}, { keys: generateKeyPairSync('ed448') }),
  'an intermediate with secp256k1': tiered({ keys: ecKeys('secp256k1') }),
}

function withVerdict(table: Readonly<Record<string, Pki>>, ...acceptedAs: Role[]): Shape[] {
  return Object.entries(table).map(([name, pki]) => ({ ...pki, name, acceptedAs }))
}

export const shapes: readonly Shape[] = [
  ...withVerdict(accepted, 'server', 'client'),
  ...withVerdict(serverOnly, 'server'),
  ...withVerdict(clientOnly, 'client'),
  ...withVerdict(rejected),
]

/** Whether a DNS name in a certificate covers the host `a.db.test`. */
export const dnsNameShapes: readonly Shape[] = [
  ...['a.db.test', 'A.DB.Test', '*.db.test'].map((name) => ({ name, acceptedAs: ['client'] as const })),
  ...['db.test', '*.test', '*.a.db.test', 'a*.db.test', 'a.*.test', '*.*.test', 'a.db.test.', '.db.test'].map(
    (name) => ({ name, acceptedAs: [] }),
  ),
].map((verdict) => ({ ...verdict, ...direct(having(altNames(dns(verdict.name)))) }))
