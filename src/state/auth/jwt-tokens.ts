/**
 * JSON Web Tokens (RFC 7519) in the compact form of RFC 7515, signed and verified with Node's crypto module.
 *
 * The claims are etcd's: `username`, the auth store's `revision` at login, and `exp`. A token's revision cannot be
 * updated, so any change to users or roles makes the token stale. The algorithm is chosen by the operator, never by the
 * token.
 */
import {
  constants,
  createHmac,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  sign as signWith,
  timingSafeEqual,
  verify as verifyWith,
} from 'node:crypto'
import { RequestError } from '../../rules/errors.ts'
import type { Caller } from './auth-store.ts'
import type { Login, Now, TokenProvider } from './tokens.ts'

export interface JwtOptions {
  /** RS, PS, ES or HS with 256, 384 or 512, or EdDSA. */
  readonly signMethod: string
  /** The contents of the key files, if given. HS uses the private key file's bytes as its secret. */
  readonly publicKey: Buffer | undefined
  readonly privateKey: Buffer | undefined
  readonly ttlSeconds: number
}

/** Signs and verifies bytes. `sign` is undefined if this member can only verify. */
interface Signer {
  readonly sign: ((data: Buffer) => Buffer) | undefined
  readonly verify: (data: Buffer, signature: Buffer) => boolean
}

interface Claims {
  readonly caller: Caller
  /** Unix milliseconds. Undefined if the token never expires. */
  readonly expMs: number | undefined
}

/**
 * Size of the cache of verified tokens. Verifying costs tens of microseconds, and clients send the same token with
 * every call.
 */
const maxVerifiedTokens = 10_000

export class JwtTokens implements TokenProvider {
  readonly #method: string
  readonly #header: string
  readonly #ttlMs: number
  readonly #signer: Signer
  readonly #verified = new Map<string, Claims>()

  /** @throws Error if keys are missing, of the wrong type, or do not match */
  constructor(options: JwtOptions) {
    this.#method = options.signMethod
    this.#header = encodeJson({ alg: options.signMethod, typ: 'JWT' })
    this.#ttlMs = options.ttlSeconds * 1000
    this.#signer = createSigner(options)
  }

  get ttlSeconds(): number {
    return this.#ttlMs / 1000
  }

  newPrefix(): string {
    return ''
  }

  recordLogin(): void {}

  issue({ user, revision }: Login, { wallMs }: Now): string {
    const { sign } = this.#signer
    if (sign === undefined) throw new RequestError('VerifyOnly')
    const exp = Math.floor((wallMs + this.#ttlMs) / 1000)
    const signed = `${this.#header}.${encodeJson({ exp, revision, username: user })}`
    return `${signed}.${sign(Buffer.from(signed)).toString('base64url')}`
  }

  identify(token: string, { wallMs }: Now): Caller | undefined {
    let claims = this.#verified.get(token)
    if (claims === undefined) {
      claims = this.#verifyToken(token, wallMs)
      if (claims === undefined) return undefined
      const [oldest] = this.#verified.keys()
      if (this.#verified.size >= maxVerifiedTokens && oldest !== undefined) this.#verified.delete(oldest)
      this.#verified.set(token, claims)
    }
    return claims.expMs === undefined || wallMs < claims.expMs ? claims.caller : undefined
  }

  isFromUnappliedEntry(): boolean {
    return false
  }

  invalidateUser(): void {}

  invalidateAll(): void {}

  expire({ wallMs }: Now): void {
    for (const [token, { expMs = Number.POSITIVE_INFINITY }] of this.#verified) {
      if (expMs <= wallMs) this.#verified.delete(token)
    }
  }

  #verifyToken(token: string, wallMs: number): Claims | undefined {
    const [header, payload, signature, ...more] = token.split('.')
    if (header === undefined || payload === undefined || signature === undefined || more.length > 0) return undefined
    const headerFields = decodeJson(header)
    // A token must not choose its algorithm, and no critical extensions are supported.
    if (headerFields?.['alg'] !== this.#method || 'crit' in headerFields) return undefined
    const signed = Buffer.from(`${header}.${payload}`)
    if (!this.#signer.verify(signed, Buffer.from(signature, 'base64url'))) return undefined
    const { username, revision, exp, nbf } = decodeJson(payload) ?? {}
    if (typeof username !== 'string' || !isNonNegativeNumber(revision)) return undefined
    if ((exp !== undefined && !isNonNegativeNumber(exp)) || (nbf !== undefined && !isNonNegativeNumber(nbf)))
      return undefined
    if (nbf !== undefined && wallMs < nbf * 1000) return undefined
    return {
      caller: { username, revision: Math.floor(revision) },
      expMs: exp === undefined ? undefined : exp * 1000,
    }
  }
}

function isNonNegativeNumber(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER
}

function encodeJson(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

function decodeJson(part: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString())
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    // Malformed JSON gets the same response as a wrong signature.
    return undefined
  }
}

const curves: Readonly<Record<string, string>> = { 256: 'prime256v1', 384: 'secp384r1', 512: 'secp521r1' }

function createSigner({ signMethod, publicKey, privateKey }: JwtOptions): Signer {
  const family = signMethod.slice(0, 2)
  const bits = signMethod.slice(2)
  const hash = `sha${bits}`
  switch (family) {
    case 'HS': {
      if (privateKey === undefined || privateKey.length === 0) throw new Error('auth: missing key data')
      const sign = (data: Buffer): Buffer => createHmac(hash, privateKey).update(data).digest()
      const verify = (data: Buffer, signature: Buffer): boolean => {
        const expected = sign(data)
        return expected.length === signature.length && timingSafeEqual(expected, signature)
      }
      return { sign, verify }
    }
    case 'RS':
      return keySigner(parseKeys('RSA', 'rsa', publicKey, privateKey), hash, {})
    case 'PS': {
      const keys = parseKeys('RSA', 'rsa', publicKey, privateKey)
      return keySigner(
        keys,
        hash,
        { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST },
        { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_AUTO },
      )
    }
    case 'ES': {
      const keys = parseKeys('ECDSA', 'ec', publicKey, privateKey)
      const curve = keys.public.asymmetricKeyDetails?.namedCurve
      if (curve !== curves[bits]) {
        throw new Error(`auth: ${signMethod} needs a key on the curve ${curves[bits]}, this one is on ${curve}`)
      }
      return keySigner(keys, hash, { dsaEncoding: 'ieee-p1363' })
    }
    default:
      return keySigner(parseKeys('Ed25519', 'ed25519', publicKey, privateKey), undefined, {})
  }
}

interface Keys {
  readonly public: KeyObject
  readonly private: KeyObject | undefined
}

interface KeyParameters {
  readonly padding?: number
  readonly saltLength?: number
  readonly dsaEncoding?: 'ieee-p1363'
}

function keySigner(
  keys: Keys,
  hash: string | undefined,
  signing: KeyParameters,
  verifying: KeyParameters = signing,
): Signer {
  const { private: key } = keys
  return {
    sign: key === undefined ? undefined : (data) => signWith(hash, data, { key, ...signing }),
    verify: (data, signature) => verifyWith(hash, data, { key: keys.public, ...verifying }, signature),
  }
}

function parseKeys(name: string, type: string, publicPem: Buffer | undefined, privatePem: Buffer | undefined): Keys {
  const parse = (kind: 'public' | 'private', open: () => KeyObject): KeyObject => {
    let key: KeyObject
    try {
      key = open()
    } catch (cause) {
      throw new Error(`auth: the ${kind} key of --auth-token cannot be read: ${String(cause)}`, { cause })
    }
    if (key.asymmetricKeyType !== type) throw new Error(`key is not a valid ${name} ${kind} key`)
    return key
  }
  const priv = privatePem?.length
    ? parse('private', () => createPrivateKey({ key: privatePem, format: 'pem' }))
    : undefined
  const pub = publicPem?.length ? parse('public', () => createPublicKey({ key: publicPem, format: 'pem' })) : undefined
  if (priv === undefined) {
    if (pub === undefined) throw new Error('auth: missing key data')
    return { public: pub, private: undefined }
  }
  const derived = createPublicKey(priv)
  if (pub !== undefined && !pub.equals(derived)) throw new Error("auth: public and private keys don't match")
  return { public: derived, private: priv }
}
