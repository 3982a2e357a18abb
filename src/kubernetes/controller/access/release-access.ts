/** The two annotations of the StatefulSet that concern access: the chart's declaration, and the controller's own record. */
import { createHash } from 'node:crypto'
import { errorMessage } from '../../../base/error-message.ts'
import { parseShaped, shape } from '../../../base/shape.ts'
import { type Declaration, isEmpty } from '../../../operations/access/declaration.ts'
import { parseDeclaration } from '../../../operations/access/parse.ts'
import type { KubeDeclarations, KubeSet } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'

export interface ReleaseAccess {
  readonly declaration: Declaration
  /** The Secret of each user that has one. */
  readonly secrets: ReadonlyMap<string, UserSecret>
  readonly connection: Connection
  /** The Secret that keeps root's login for the Jobs of a revision without one. */
  readonly rootCopy?: string | undefined
}

export interface UserSecret {
  readonly name: string
  /** The key of the password. */
  readonly key: string
  /** False for a Secret that the user provides, which the controller only reads. */
  readonly generate: boolean
  /** Where a parent chart's clients read the password of a provided Secret. The controller keeps a copy there. */
  readonly copyTo?: { readonly name: string; readonly key: string } | undefined
}

/** What a generated Secret holds besides the login. */
export interface Connection {
  readonly endpoints: string
  /** The Secret with the members' `ca.crt`, if they serve TLS. */
  readonly tlsSecret?: string | undefined
  /** PEM. Takes the place of that `ca.crt` while a CA is replaced. */
  readonly trustedCas?: string | undefined
  /** The Secret of the CA that issues client certificates, if members require them and the controller has that CA. */
  readonly issuerSecret?: string | undefined
  /** Set if cert-manager issues them instead. It writes each one to a Secret with the name of the user's Secret, plus this suffix. */
  readonly certificateSuffix?: string | undefined
}

/**
 * What the controller must remember across its restarts, so that an upgrade does not apply an outdated root Secret, and
 * a deleted Secret does not change a password. It holds nothing secret.
 */
export interface AccessRecord {
  /** Set once the Secret decides root's password. See `root-password.ts`. */
  readonly managesRoot?: boolean | undefined
  /** Until then, a fingerprint of the mismatch that the controller found. */
  readonly rootMismatch?: string | undefined
  /** Set once the ledger is this release's own. Before that, it may be a copy from the source of a promoted replica. */
  readonly ownsLedger?: boolean | undefined
  /** Set while authentication is declared, and afterwards until it is off. */
  readonly declaredAuth?: boolean | undefined
  /** The Secrets in which the controller has generated a password. */
  readonly generated?: readonly string[] | undefined
}

/** An annotation that only an operator can correct. */
export class InvalidAccess extends Error {}

const { boolean, dictionary, list, object, optional, string } = shape
const secretKey = { name: string, key: string }
const accessShape = object({
  declaration: object({}),
  secrets: optional(dictionary(object({ ...secretKey, generate: boolean, copyTo: optional(object(secretKey)) }))),
  connection: optional(
    object({
      endpoints: string,
      tlsSecret: optional(string),
      trustedCas: optional(string),
      issuerSecret: optional(string),
      certificateSuffix: optional(string),
    }),
  ),
  rootCopy: optional(string),
})
/**
 * If the text is too large for an annotation, the annotation names the ConfigMaps with its parts. `kubectl apply`
 * limits an object to 256 KiB. The digest keeps a half-applied upgrade from removing users.
 */
const referenceShape = object({ parts: optional(object({ configMaps: list(string), sha256: shape.hex })) })
const recordShape = object({
  managesRoot: optional(boolean),
  rootMismatch: optional(string),
  ownsLedger: optional(boolean),
  declaredAuth: optional(boolean),
  generated: optional(list(string)),
})
const subject = `annotation ${metadataKeys.access}`
const remedy = 'Apply the chart again'

/**
 * Reads the declaration in the annotation `keelson/access`, or in the ConfigMaps that it names.
 * @throws InvalidAccess; Error while the ConfigMaps are missing or belong to another version, as during an upgrade
 */
export async function readReleaseAccess(annotation: string, kube: KubeDeclarations): Promise<ReleaseAccess> {
  const { parts } = orInvalid(() => parseShaped(annotation, referenceShape, subject, remedy))
  if (parts === undefined) return orInvalid(() => parseReleaseAccess(annotation))
  const bytes = Buffer.concat(await Promise.all(parts.configMaps.map((name) => kube.readDeclarationPart(name))))
  if (createHash('sha256').update(bytes).digest('hex') !== parts.sha256)
    throw new Error(`the ConfigMaps ${parts.configMaps.join(', ')} do not match the ${subject}. ${remedy}`)
  return orInvalid(() => parseReleaseAccess(bytes.toString()))
}

function parseReleaseAccess(text: string): ReleaseAccess {
  const access = parseShaped(text, accessShape, subject, remedy)
  const { declaration, secrets = {}, connection = { endpoints: '' }, rootCopy } = access
  return {
    declaration: parseDeclaration(JSON.stringify(declaration), 'json'),
    secrets: new Map(Object.entries(secrets)),
    connection,
    rootCopy,
  }
}

/** @throws InvalidAccess */
export function readAccessRecord({ annotations }: KubeSet): AccessRecord | undefined {
  const text = annotations[metadataKeys.accessRecord]
  if (text === undefined) return undefined
  const advice = 'Remove it, and the controller writes a new one'
  return orInvalid(() => parseShaped(text, recordShape, `annotation ${metadataKeys.accessRecord}`, advice))
}

/** False for a release that has never declared anything. */
export function managesAccess({ annotations }: KubeSet, { declaration }: ReleaseAccess): boolean {
  return !isEmpty(declaration) || annotations[metadataKeys.accessRecord] !== undefined
}

function orInvalid<T>(parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new InvalidAccess(errorMessage(cause), { cause })
  }
}
