/** Writes certificates field by field, including ones that no library would issue. */
import { constants, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto'

export function der(tag: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)))
  const { length } = content
  const digits = [length >> 16, length >> 8, length].filter((rest) => rest > 0).map((rest) => rest & 0xff)
  const size = length < 0x80 ? [length] : [0x80 + digits.length, ...digits]
  return Buffer.concat([Buffer.from([tag, ...size]), content])
}

export const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts)
const small = (tag: number, ...bytes: number[]): Buffer => der(tag, Buffer.from(bytes))
const isTrue = small(0x01, 0xff)

export function oid(dotted: string): Buffer {
  const [top = 0, second = 0, ...rest] = dotted.split('.').map(Number)
  const base128 = (arc: number, more = 0): number[] => [
    ...(arc < 128 ? [] : base128(arc >> 7, 0x80)),
    (arc & 0x7f) | more,
  ]
  return small(0x06, ...[40 * top + second, ...rest].flatMap((arc) => base128(arc)))
}

export interface Extension {
  readonly id: string
  readonly value: Buffer
  readonly critical?: boolean
}

export const critical = (extension: Extension): Extension => ({ ...extension, critical: true })

export function basicConstraints(isCa: boolean, pathLength?: number): Extension {
  const fields = [...(isCa ? [isTrue] : []), ...(pathLength === undefined ? [] : [small(0x02, pathLength)])]
  return critical({ id: '2.5.29.19', value: sequence(...fields) })
}

const usageBits = { digitalSignature: 0x80, keyEncipherment: 0x20, dataEncipherment: 0x10, keyCertSign: 4, cRLSign: 2 }

export function keyUsage(...usages: (keyof typeof usageBits)[]): Extension {
  const bits = usages.reduce((all, usage) => all | usageBits[usage], 0)
  return critical({ id: '2.5.29.15', value: small(0x03, 1, bits) })
}

const purposes = {
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
  code: '1.3.6.1.5.5.7.3.3',
  any: '2.5.29.37.0',
}

export function extendedKeyUsage(...names: (keyof typeof purposes)[]): Extension {
  return { id: '2.5.29.37', value: sequence(...names.map((name) => oid(purposes[name]))) }
}

export const email = (text: string): Buffer => der(0x81, text)
export const dns = (text: string): Buffer => der(0x82, text)
export const directory = (commonName: string): Buffer => der(0xa4, nameOf(commonName))
export const uri = (text: string): Buffer => der(0x86, text)
/** An address, or in a constraint an address and its mask. */
export const ip = (...bytes: number[]): Buffer => small(0x87, ...bytes)

export const altNames = (...names: Buffer[]): Extension => ({ id: '2.5.29.17', value: sequence(...names) })
export const permits = (...names: Buffer[]): Extension => constraints(0xa0, names)
export const excludes = (...names: Buffer[]): Extension => constraints(0xa1, names)

function constraints(tag: number, names: readonly Buffer[]): Extension {
  return { id: '2.5.29.30', value: sequence(der(tag, ...names.map((name) => sequence(name)))) }
}

export const subjectKeyId = (byte: number): Extension => ({ id: '2.5.29.14', value: small(0x04, byte) })
export const authorityKeyId = (byte: number): Extension => ({ id: '2.5.29.35', value: sequence(small(0x80, byte)) })
export const policies = (...ids: string[]): Extension => ({
  id: '2.5.29.32',
  value: sequence(...ids.map((id) => sequence(oid(id)))),
})
export const mapsPolicy = (from: string, to: string): Extension => ({
  id: '2.5.29.33',
  value: sequence(sequence(oid(from), oid(to))),
})
export const requiresPolicy: Extension = critical({ id: '2.5.29.36', value: sequence(small(0x80, 0)) })
export const inhibitsAnyPolicy: Extension = critical({ id: '2.5.29.54', value: small(0x02, 0) })

export function nameOf(commonName: string, stringTag = 0x0c): Buffer {
  return sequence(der(0x31, sequence(oid('2.5.4.3'), der(stringTag, commonName))))
}

export interface Keys {
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}

export const ecKeys = (namedCurve = 'P-256'): Keys => generateKeyPairSync('ec', { namedCurve })
export const rsaKeys = (modulusLength: number): Keys => generateKeyPairSync('rsa', { modulusLength })

export interface Issued {
  readonly encoded: Buffer
  readonly name: Buffer
  readonly keys: Keys
}

export interface Template {
  /** Default: a random common name. */
  readonly name?: Buffer
  readonly keys?: Keys
  readonly version?: 1 | 3
  readonly serial?: Buffer
  /** Dates, or days from now. */
  readonly validity?: readonly [from: number | Date, to: number | Date]
  readonly hash?: keyof typeof rsaArcs
  /** Signs with RSASSA-PSS and SHA-256. */
  readonly pssSaltBytes?: number
  readonly extensions?: readonly Extension[]
  /** Changes both copies of the encoded signature algorithm. */
  readonly editAlgorithm?: (algorithm: Buffer) => Buffer
  /** Changes the encoded body before it is signed. */
  readonly editBody?: (body: Buffer) => Buffer
}

const unchanged = (encoded: Buffer): Buffer => encoded

/** Without an issuer the certificate is self-signed. */
export function issue(issuer: Omit<Issued, 'encoded'> | undefined, template: Template): Issued {
  const { name = nameOf(randomBytes(8).toString('hex')), keys = ecKeys(), hash = 'sha256', pssSaltBytes } = template
  const signer = issuer ?? { name, keys }
  const key = signer.keys.privateKey
  const { editAlgorithm = unchanged, editBody = unchanged } = template
  const algorithm = editAlgorithm(pssSaltBytes === undefined ? algorithmOf(key, hash) : pssAlgorithm(pssSaltBytes))
  const extensions = (template.extensions ?? []).map((each) =>
    sequence(oid(each.id), ...(each.critical ? [isTrue] : []), der(0x04, each.value)),
  )
  const fields = sequence(
    ...(template.version === 1 ? [] : [der(0xa0, small(0x02, 2))]),
    der(0x02, template.serial ?? Buffer.concat([Buffer.of(1), randomBytes(8)])),
    algorithm,
    signer.name,
    sequence(...(template.validity ?? [-1, 2]).map(timeOf)),
    name,
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    ...(template.version === 1 || extensions.length === 0 ? [] : [der(0xa3, sequence(...extensions))]),
  )
  const body = editBody(fields)
  const padding =
    pssSaltBytes === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: pssSaltBytes }
  const signature = sign(/^(ed|ml-dsa)/.test(key.asymmetricKeyType ?? '') ? null : hash, body, { key, ...padding })
  return { encoded: sequence(body, algorithm, der(0x03, Buffer.of(0), signature)), name, keys }
}

const rsaArcs = { md5: 4, sha1: 5, sha224: 14, sha256: 11, sha384: 12, sha512: 13 }
const ecdsaArcs = { md5: '', sha1: '1', sha224: '3.1', sha256: '3.2', sha384: '3.3', sha512: '3.4' }
const mlDsaArcs: Readonly<Record<string, number>> = { 'ml-dsa-44': 17, 'ml-dsa-65': 18, 'ml-dsa-87': 19 }

export function algorithmOf({ asymmetricKeyType: type }: KeyObject, hash: keyof typeof rsaArcs): Buffer {
  if (type === 'rsa') return sequence(oid(`1.2.840.113549.1.1.${rsaArcs[hash]}`), der(0x05))
  if (type === 'ec') return sequence(oid(`1.2.840.10045.4.${ecdsaArcs[hash]}`))
  if (type?.startsWith('ml-dsa')) return sequence(oid(`2.16.840.1.101.3.4.3.${mlDsaArcs[type]}`))
  return sequence(oid(type === 'ed25519' ? '1.3.101.112' : '1.3.101.113'))
}

function pssAlgorithm(saltBytes: number): Buffer {
  const sha256 = sequence(oid('2.16.840.1.101.3.4.2.1'), der(0x05))
  const mask = sequence(oid('1.2.840.113549.1.1.8'), sha256)
  return sequence(
    oid('1.2.840.113549.1.1.10'),
    sequence(der(0xa0, sha256), der(0xa1, mask), der(0xa2, small(0x02, saltBytes))),
  )
}

/** Encodes a date, or a number of days from now. */
export function timeOf(time: number | Date): Buffer {
  const date = typeof time === 'number' ? new Date(Date.now() + time * 86_400_000) : time
  const digits = date.toISOString().replace(/\D/g, '').slice(0, 14)
  return digits < '2050' ? der(0x17, `${digits.slice(2)}Z`) : der(0x18, `${digits}Z`)
}

/** A CA. The template's extensions replace the defaults with the same OID. */
export function ca(issuer?: Omit<Issued, 'encoded'>, template: Template = {}): Issued {
  return issue(issuer, withDefaults(template, [basicConstraints(true), keyUsage('keyCertSign', 'cRLSign')]))
}

export const loopback = ip(127, 0, 0, 1)

/** A server and client certificate for 127.0.0.1. The template's extensions replace the defaults with the same OID. */
export function leaf(issuer?: Omit<Issued, 'encoded'>, template: Template = {}): Issued {
  return issue(issuer, withDefaults(template, [altNames(loopback), extendedKeyUsage('server', 'client')]))
}

function withDefaults(template: Template, defaults: readonly Extension[]): Template {
  const { extensions = [] } = template
  const kept = defaults.filter(({ id }) => !extensions.some((own) => own.id === id))
  return { ...template, extensions: [...kept, ...extensions] }
}

export function toPem(certificates: readonly Pick<Issued, 'encoded'>[]): string {
  const block = ({ encoded }: Pick<Issued, 'encoded'>): string =>
    `-----BEGIN CERTIFICATE-----\n${encoded.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`
  return certificates.map(block).join('')
}

/** The `cert` and `key` options of node:tls for a chain, leaf first. */
export function pairOf(chain: readonly [Issued, ...Issued[]]): { readonly cert: string; readonly key: string } {
  return { cert: toPem(chain), key: chain[0].keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}
