/** The two annotations of the StatefulSet that concern access: the chart's declaration, and the controller's own record. */
import type { Declaration } from '../../../operations/access/declaration.ts'
import { parseDeclaration } from '../../../operations/access/parse.ts'
import type { KubeSet } from '../kube.ts'
import { metadataKeys } from '../membership-map.ts'

export interface ReleaseAccess {
  readonly declaration: Declaration
  /** The Secret of each user that has one. */
  readonly secrets: ReadonlyMap<string, UserSecret>
  readonly connection: Connection
}

export interface UserSecret {
  readonly name: string
  /** The key of the password. */
  readonly key: string
  /** False for a Secret that the user provides, which the controller only reads. */
  readonly generate: boolean
  /** Where a parent chart's clients read the password of a provided Secret. The controller keeps a copy there. */
  readonly copyTo?: { readonly name: string; readonly key: string }
}

/** What a generated Secret holds besides the login. */
export interface Connection {
  readonly endpoints: string
  /** The Secret with the members' `ca.crt`, if they serve TLS. */
  readonly tlsSecret?: string
  /** The Secret of the CA that issues client certificates, if members require them and the controller has that CA. */
  readonly issuerSecret?: string
}

/** What the controller must remember across its restarts. It holds nothing secret. */
export interface AccessRecord {
  /** Set once the Secret decides root's password. See `root-password.ts`. */
  readonly managesRoot?: boolean
  /** Until then, a fingerprint of the mismatch that the controller found. */
  readonly rootMismatch?: string | undefined
  /** Set once the ledger is this release's own. Before that, it may be a copy from the source of a promoted replica. */
  readonly ownsLedger?: boolean
  /** The Secrets in which the controller has generated a password. */
  readonly generated?: readonly string[]
}

/**
 * Returns undefined if the chart declares nothing at all, as for a replica or in an earlier release.
 * @throws Error if the declaration is invalid
 */
export function readReleaseAccess({ annotations }: KubeSet): ReleaseAccess | undefined {
  const text = annotations[metadataKeys.access]
  if (text === undefined) return undefined
  type Stored = { declaration: object; secrets?: Record<string, UserSecret>; connection?: Connection }
  const { declaration, secrets = {}, connection = { endpoints: '' } } = JSON.parse(text) as Stored
  return {
    declaration: parseDeclaration(JSON.stringify(declaration) ?? '', 'json'),
    secrets: new Map(Object.entries(secrets)),
    connection,
  }
}

export function readAccessRecord({ annotations }: KubeSet): AccessRecord | undefined {
  const text = annotations[metadataKeys.accessRecord]
  return text === undefined ? undefined : (JSON.parse(text) as AccessRecord)
}
