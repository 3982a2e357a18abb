/** Parses X.509 certificates (RFC 5280). Rejects every certificate that Go's `x509.ParseCertificate` rejects. */
import { isUtf8 } from 'node:buffer'
import { CertificateError, DerReader, type Element, malformed, Tag } from './der.ts'
import { type NameConstraints, parseNameConstraints } from './name-constraints.ts'
import { type CertificateNames, nameTags, noNames, parseAlternativeNames } from './names.ts'
import { type PublicKey, parseAlgorithmIdentifier, parsePublicKey, type Signature } from './signature.ts'

export interface Certificate extends Extensions {
  readonly encoded: Buffer
  /** 1 to 3. */
  readonly version: number
  readonly serial: bigint
  /** Encoded names, as Latin-1 text. Go compares them byte by byte. */
  readonly issuer: string
  readonly subject: string
  /** The last common name in the subject; empty if there is none. */
  readonly commonName: string
  readonly notBeforeMs: number
  readonly notAfterMs: number
  readonly publicKey: PublicKey
  readonly signature: Signature
}

/** A missing extension leaves its field undefined or empty. */
interface Extensions {
  readonly basicConstraints?: { readonly isCa: boolean; readonly pathLengthMax: number }
  /** True if the key usage extension is not empty and lacks keyCertSign. No other key usage is ever checked. */
  readonly forbidsSigningCertificates?: boolean
  readonly extendedKeyUsages: readonly string[]
  readonly names: CertificateNames
  readonly encodedNames?: string
  readonly nameConstraints?: NameConstraints
  readonly subjectKeyId?: string
  readonly authorityKeyId?: string | undefined
  readonly policies: readonly string[]
  readonly policyMappings: readonly (readonly [issuerPolicy: string, subjectPolicy: string])[]
  /** Each of these three counts the certificates that may follow before the restriction applies. */
  readonly requireExplicitPolicy?: number | undefined
  readonly inhibitPolicyMapping?: number | undefined
  readonly inhibitAnyPolicy?: number | undefined
  /** The OID of a critical extension that cannot be enforced. */
  readonly unhandledCritical?: string
}

/** @throws CertificateError */
export function parseCertificate(encoded: Buffer): Certificate {
  const input = new DerReader(encoded)
  const outer = input.enter()
  if (!input.isEmpty) throw new CertificateError('x509: trailing data')
  const body = outer.element(Tag.sequence)
  const fields = new DerReader(body.content)
  const version = 1 + (fields.optionalExplicitInt64(Tag.contextConstructed) ?? 0)
  if (version < 1 || version > 3) throw malformed('version')
  const serial = fields.integer()
  if (serial < 0n) throw new CertificateError('x509: negative serial number')
  const algorithm = fields.element(Tag.sequence).content
  if (!algorithm.equals(outer.element(Tag.sequence).content)) {
    throw new CertificateError("x509: inner and outer signature algorithm identifiers don't match")
  }
  const issuer = parseName(fields.element(Tag.sequence))
  const validity = fields.enter()
  const subject = parseName(fields.element(Tag.sequence))
  const publicKey = parsePublicKey(fields.element(Tag.sequence).encoded)
  const signature = outer.bitString()
  // The obsolete unique identifiers of issuer and subject.
  for (const number of [1, 2]) fields.enterIfNext(Tag.context + number)
  return {
    encoded,
    version,
    serial,
    issuer: issuer.encoded,
    subject: subject.encoded,
    commonName: subject.commonName,
    notBeforeMs: validity.time(),
    notAfterMs: validity.time(),
    publicKey,
    signature: {
      algorithm: parseAlgorithmIdentifier(new DerReader(algorithm)),
      signed: body.encoded,
      value: signature.isWholeBytes ? signature.bytes : Buffer.alloc(0),
    },
    ...parseExtensions(version === 3 ? fields.enterIfNext(Tag.contextConstructed + 3)?.enter() : undefined),
  }
}

function parseName({ content, encoded }: Element): { readonly encoded: string; readonly commonName: string } {
  const readAttribute = (set: DerReader) => {
    const attribute = set.enter()
    return { type: attribute.oid(), value: decodeString(attribute.element()) }
  }
  const attributes = new DerReader(content).all((name) => name.enter(Tag.set).all(readAttribute)).flat()
  const commonName = attributes.findLast(({ type }) => type === '2.5.4.3')?.value ?? ''
  return { encoded: encoded.toString('latin1'), commonName }
}

const utf8StringTag = 0x0c
const bmpStringTag = 0x1e
/** The alphabets of NumericString, PrintableString (to which Go adds `*` and `&`), T61String and IA5String. */
const alphabets: ReadonlyMap<number, RegExp> = new Map([
  [0x12, /^[\d ]*$/],
  [0x13, /^[A-Za-z\d '()+,\-./:=?*&]*$/],
  [0x14, /^/],
  [0x16, /^[^\x80-\xff]*$/],
])

function decodeString({ tag, content }: Element): string {
  if (tag === utf8StringTag && isUtf8(content)) return content.toString()
  if (tag === bmpStringTag && content.length % 2 === 0) {
    const text = Buffer.from(content).swap16().toString('utf16le').replace(/\0$/, '')
    if (!/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(text)) return text
  }
  const text = content.toString('latin1')
  if (alphabets.get(tag)?.test(text) !== true) throw malformed('string in a distinguished name')
  return text
}

function parseExtensions(list: DerReader | undefined): Extensions {
  const extensions: Extensions = { extendedKeyUsages: [], names: noNames, policies: [], policyMappings: [] }
  const seen = new Set<string>()
  for (const extension of list?.all((each) => each.enter()) ?? []) {
    const oid = extension.oid()
    const isCritical = extension.optionalBoolean()
    if (seen.has(oid)) throw new CertificateError(`x509: certificate contains duplicate extension with OID "${oid}"`)
    seen.add(oid)
    if (isCritical && neverCritical.has(oid)) {
      throw new CertificateError(`x509: extension ${oid} incorrectly marked critical`)
    }
    const parsed = parseExtension(oid, extension.element(Tag.octetString).content)
    Object.assign(extensions, parsed, isCritical && !isEnforceable(parsed) ? { unhandledCritical: oid } : {})
  }
  return extensions
}

const oids = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  crlDistributionPoints: '2.5.29.31',
  policies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
  authorityInfoAccess: '1.3.6.1.5.5.7.1.1',
} as const

const neverCritical: ReadonlySet<string> = new Set([oids.subjectKeyId, oids.authorityKeyId, oids.authorityInfoAccess])
const keyCertSignBit = 0x04
/** Policies derived from UUIDs have arcs of 128 bits. The bound keeps the arithmetic cheap. */
const policyArcBitsMax = 1024

/** Undefined for an unknown extension. */
function parseExtension(oid: string, bytes: Buffer): Partial<Extensions> | undefined {
  const value = new DerReader(bytes)
  switch (oid) {
    case oids.basicConstraints: {
      const fields = value.enter()
      const isCa = fields.optionalBoolean()
      const pathLengthMax = fields.isNext(Tag.integer) ? fields.int64() : Number.POSITIVE_INFINITY
      if (pathLengthMax < 0) throw malformed('basic constraints')
      return { basicConstraints: { isCa, pathLengthMax } }
    }
    case oids.keyUsage: {
      const [first = 0, second = 0] = value.bitString().bytes
      return { forbidsSigningCertificates: (first !== 0 || second >= 0x80) && (first & keyCertSignBit) === 0 }
    }
    case oids.extendedKeyUsage:
      return { extendedKeyUsages: value.enter().all((list) => list.oid()) }
    case oids.subjectAltName:
      return { names: parseAlternativeNames(value), encodedNames: bytes.toString('latin1') }
    case oids.nameConstraints:
      return { nameConstraints: parseNameConstraints(value) }
    case oids.subjectKeyId:
      return { subjectKeyId: value.element(Tag.octetString).content.toString('hex') }
    case oids.authorityKeyId: {
      const fields = value.enter()
      return { authorityKeyId: fields.isNext(Tag.context) ? fields.element().content.toString('hex') : undefined }
    }
    case oids.policies: {
      const policies = value.enter().all((list) => list.enter().oid(policyArcBitsMax))
      if (new Set(policies).size !== policies.length) throw malformed('certificate policies')
      return { policies }
    }
    case oids.policyMappings: {
      const pairs = value.enter().all((list) => list.enter())
      return { policyMappings: pairs.map((pair) => [pair.oid(policyArcBitsMax), pair.oid(policyArcBitsMax)]) }
    }
    case oids.policyConstraints: {
      const fields = value.enter()
      const count = (tag: number) => (fields.isNext(tag) ? skipCount(fields.int64(tag)) : undefined)
      return { requireExplicitPolicy: count(Tag.context), inhibitPolicyMapping: count(Tag.context + 1) }
    }
    case oids.inhibitAnyPolicy:
      return { inhibitAnyPolicy: skipCount(value.int64()) }
    // These two are only checked for their form: nothing is fetched from the locations in them.
    case oids.crlDistributionPoints:
      for (const point of value.enter().all((list) => list.enter())) {
        const locations = point.enterIfNext(Tag.contextConstructed)?.enter(Tag.contextConstructed)
        while (locations?.isNext(nameTags.uris)) locations.element()
      }
      return {}
    case oids.authorityInfoAccess:
      for (const description of value.enter().all((list) => list.enter())) {
        description.oid()
        description.enterIfNext(nameTags.uris)
      }
      return {}
    default:
      return undefined
  }
}

/** Go ignores a negative count. */
function skipCount(value: number): number | undefined {
  return value < 0 ? undefined : value
}

function isEnforceable(parsed: Partial<Extensions> | undefined): boolean {
  if (parsed === undefined) return false
  const { names, nameConstraints } = parsed
  if (names !== undefined) return [names.dns, names.emails, names.uris, names.ips].some(({ length }) => length > 0)
  return nameConstraints === undefined || !(nameConstraints.permitted.hasOthers || nameConstraints.excluded.hasOthers)
}
