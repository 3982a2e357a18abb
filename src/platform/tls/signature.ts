/** The public keys and certificate signature algorithms that Go supports. */
import { constants, createPublicKey, ECDH, type KeyObject, verify } from 'node:crypto'
import { CertificateError, DerReader, malformed, Tag } from './der.ts'

type KeyType = 'rsa' | 'ecdsa' | 'ed25519' | 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87'

export interface PublicKey {
  /** Undefined for a type that can neither sign certificates nor authenticate a handshake. */
  readonly type: KeyType | undefined
  /** 0 unless the type is RSA. */
  readonly rsaBits: number
  /** The SubjectPublicKeyInfo. */
  readonly encoded: Buffer
}

export interface AlgorithmIdentifier {
  readonly oid: string
  /** One encoded element, or empty. */
  readonly parameters: Buffer
}

export interface Signature {
  readonly algorithm: AlgorithmIdentifier
  readonly signed: Buffer
  readonly value: Buffer
}

export const rsaBitsMin = 1024
/** Bounds the CPU time that one signature of an unauthenticated peer can cost. */
export const rsaBitsMax = 8192

/** P-224, P-256, P-384 and P-521, with their names in OpenSSL. */
const curves: ReadonlyMap<string, string> = new Map([
  ['1.3.132.0.33', 'secp224r1'],
  ['1.2.840.10045.3.1.7', 'prime256v1'],
  ['1.3.132.0.34', 'secp384r1'],
  ['1.3.132.0.35', 'secp521r1'],
])
/** The parameter sets of ML-DSA. Each has one OID for both its keys and its signatures (RFC 9881). */
const mlDsaSets: ReadonlyMap<string, { readonly type: KeyType; readonly keyBytes: number }> = new Map([
  ['2.16.840.1.101.3.4.3.17', { type: 'ml-dsa-44', keyBytes: 1312 }],
  ['2.16.840.1.101.3.4.3.18', { type: 'ml-dsa-65', keyBytes: 1952 }],
  ['2.16.840.1.101.3.4.3.19', { type: 'ml-dsa-87', keyBytes: 2592 }],
])
const derNull = Buffer.of(5, 0)
const ed25519Oid = '1.3.101.112'
const rsaPssOid = '1.2.840.113549.1.1.10'
const mgf1Oid = '1.2.840.113549.1.1.8'

export function isMlDsaOid(oid: string): boolean {
  return mlDsaSets.has(oid)
}

/** @throws CertificateError */
export function parseAlgorithmIdentifier(fields: DerReader): AlgorithmIdentifier {
  return { oid: fields.oid(), parameters: fields.isEmpty ? Buffer.alloc(0) : fields.element().encoded }
}

/** @throws CertificateError */
export function parsePublicKey(encoded: Buffer): PublicKey {
  const info = new DerReader(encoded).enter()
  const { oid, parameters } = parseAlgorithmIdentifier(info.enter())
  const { bytes, isWholeBytes } = info.bitString()
  const key = isWholeBytes ? bytes : Buffer.alloc(0)
  switch (oid) {
    case '1.2.840.113549.1.1.1': {
      if (!parameters.equals(derNull)) throw malformed('RSA parameters')
      const numbers = new DerReader(key).enter()
      const modulus = numbers.integer()
      const exponent = numbers.int64()
      if (modulus <= 0n || exponent <= 0) throw malformed('RSA public key')
      const isUsable = exponent > 1 && exponent < 2 ** 31 && exponent % 2 === 1
      return { type: isUsable ? 'rsa' : undefined, rsaBits: modulus.toString(2).length, encoded }
    }
    case '1.2.840.10045.2.1':
      checkPoint(key, new DerReader(parameters))
      return { type: 'ecdsa', rsaBits: 0, encoded }
    case ed25519Oid:
      if (parameters.length > 0 || key.length !== 32) throw malformed('Ed25519 public key')
      return { type: 'ed25519', rsaBits: 0, encoded }
    // Go parses a DSA key, but verifies nothing with it.
    case '1.2.840.10040.4.1': {
      const group = new DerReader(parameters).enter()
      const numbers = [new DerReader(key).integer(), group.integer(), group.integer(), group.integer()]
      if (numbers.some((number) => number <= 0n)) throw malformed('DSA public key')
      return { type: undefined, rsaBits: 0, encoded }
    }
    default: {
      const mlDsa = mlDsaSets.get(oid)
      if (mlDsa !== undefined && (parameters.length > 0 || key.length !== mlDsa.keyBytes))
        throw malformed('ML-DSA public key')
      return { type: mlDsa?.type, rsaBits: 0, encoded }
    }
  }
}

function checkPoint(point: Buffer, parameters: DerReader): void {
  if (!parameters.isNext(Tag.oid)) throw new CertificateError('x509: invalid ECDSA parameters')
  const curve = curves.get(parameters.oid())
  if (curve === undefined) throw new CertificateError('x509: unsupported elliptic curve')
  if (point[0] !== 4) throw new CertificateError('x509: ECDSA public key is not an uncompressed point')
  try {
    ECDH.convertKey(point, curve)
  } catch (cause) {
    throw new CertificateError('x509: ECDSA public key is not a point on its curve', { cause })
  }
}

interface Algorithm {
  readonly keyType: KeyType
  /** Null for an algorithm that signs the message itself. Such an algorithm has no parameters. */
  readonly hash: string | null
  readonly pssSaltBytes?: number
}

const algorithms: ReadonlyMap<string, Algorithm> = new Map<string, Algorithm>([
  ['1.2.840.113549.1.1.11', { keyType: 'rsa', hash: 'sha256' }],
  ['1.2.840.113549.1.1.12', { keyType: 'rsa', hash: 'sha384' }],
  ['1.2.840.113549.1.1.13', { keyType: 'rsa', hash: 'sha512' }],
  ['1.2.840.10045.4.3.2', { keyType: 'ecdsa', hash: 'sha256' }],
  ['1.2.840.10045.4.3.3', { keyType: 'ecdsa', hash: 'sha384' }],
  ['1.2.840.10045.4.3.4', { keyType: 'ecdsa', hash: 'sha512' }],
  [ed25519Oid, { keyType: 'ed25519', hash: null }],
  ...[...mlDsaSets].map(([oid, { type }]): [string, Algorithm] => [oid, { keyType: type, hash: null }]),
])

const insecureAlgorithms: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.1.1.4', 'MD5-RSA'],
  ['1.2.840.113549.1.1.5', 'SHA1-RSA'],
  ['1.2.840.10045.4.1', 'ECDSA-SHA1'],
])

const pssHashBits: ReadonlyMap<string, number> = new Map([
  ['2.16.840.1.101.3.4.2.1', 256],
  ['2.16.840.1.101.3.4.2.2', 384],
  ['2.16.840.1.101.3.4.2.3', 512],
])

/** OpenSSL takes longer to import a key than to check a signature with it. */
const imported = new WeakMap<PublicKey, KeyObject>()
/** The signatures that each key is known to have made. A cached certificate is therefore checked only once. */
const verified = new WeakMap<PublicKey, WeakSet<Signature>>()

/** @throws CertificateError unless `key` made the signature with a secure algorithm */
export function checkSignature(signature: Signature, key: PublicKey): void {
  if (verified.get(key)?.has(signature)) return
  const { algorithm, signed, value } = signature
  const { keyType, hash, pssSaltBytes } = findAlgorithm(algorithm)
  if (key.type !== keyType) throw new CertificateError('x509: the signature algorithm does not match the public key')
  if (keyType === 'rsa' && key.rsaBits < rsaBitsMin) {
    throw new CertificateError(`crypto/rsa: ${key.rsaBits}-bit keys are insecure`)
  }
  const pss = pssSaltBytes === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: pssSaltBytes }
  let isValid: boolean
  try {
    const object = imported.get(key) ?? createPublicKey({ key: key.encoded, format: 'der', type: 'spki' })
    imported.set(key, object)
    isValid = verify(hash, signed, { key: object, ...pss }, value)
  } catch (cause) {
    throw new CertificateError('x509: unusable public key or signature', { cause })
  }
  if (!isValid) throw new CertificateError('x509: signature verification failure')
  verified.set(key, (verified.get(key) ?? new WeakSet()).add(signature))
}

function findAlgorithm({ oid, parameters }: AlgorithmIdentifier): Algorithm {
  const insecure = insecureAlgorithms.get(oid)
  if (insecure !== undefined)
    throw new CertificateError(`x509: cannot verify signature: insecure algorithm ${insecure}`)
  const algorithm = oid === rsaPssOid ? parsePss(new DerReader(parameters).enter()) : algorithms.get(oid)
  if (algorithm === undefined || (algorithm.hash === null && parameters.length > 0)) {
    throw new CertificateError('x509: cannot verify signature: algorithm unimplemented')
  }
  return algorithm
}

/** Go supports one hash for both the message and the mask, with a salt as long as that hash (RFC 4055, 3.1). */
function parsePss(parameters: DerReader): Algorithm | undefined {
  const hashOid = parsePssHash(parameters.enter(Tag.contextConstructed))
  const mask = parsePssField(parameters.enter(Tag.contextConstructed + 1))
  const saltBytes = parameters.optionalExplicitInt64(Tag.contextConstructed + 2)
  const trailer = parameters.optionalExplicitInt64(Tag.contextConstructed + 3) ?? 1
  const bits = pssHashBits.get(hashOid)
  const hasSameHash = mask.oid === mgf1Oid && parsePssHash(new DerReader(mask.parameters)) === hashOid
  if (bits === undefined || !hasSameHash || saltBytes !== bits / 8 || trailer !== 1 || !parameters.isEmpty)
    return undefined
  return { keyType: 'rsa', hash: `sha${bits}`, pssSaltBytes: saltBytes }
}

function parsePssField(field: DerReader): AlgorithmIdentifier {
  const identifier = parseAlgorithmIdentifier(field.enter())
  if (!field.isEmpty) throw malformed('RSA-PSS parameters')
  return identifier
}

function parsePssHash(field: DerReader): string {
  const { oid, parameters } = parsePssField(field)
  if (parameters.length > 0 && !parameters.equals(derNull)) throw malformed('RSA-PSS parameters')
  return oid
}
