/** The flags of a replica: its source, and its credentials for a source or a target. */

import { invalidConfigError } from './config-error.ts'
import { anonymousClientUrls } from './exposure.ts'
import type { Values } from './flags.ts'
import type { InitialMember } from './initial-cluster.ts'
import { urlStrings } from './urls.ts'

/** How this member authenticates itself to the cluster that it follows or feeds. */
export interface RemoteAccess {
  /** File paths. If undefined, https endpoints are verified with the system's CAs. */
  readonly tlsFiles:
    | { readonly ca?: string | undefined; readonly cert?: string | undefined; readonly key?: string | undefined }
    | undefined
  readonly credentials: { readonly user: string; readonly password: string } | undefined
  /** True if the member has a certificate that anonymous clients must not use. */
  readonly protectsCertificate: boolean
  /** The listen URLs at which clients on other machines need no certificate. */
  readonly anonymousUrls: readonly string[]
}

/** @throws ConfigError */
export function remoteAccess(values: Values): RemoteAccess {
  const [ca, cert, key] = [values['follow-cacert'], values['follow-cert'], values['follow-key']].map(
    (path) => path || undefined,
  )
  if ((cert === undefined) !== (key === undefined)) {
    throw invalidConfigError('--follow-cert and --follow-key must both be given, or neither')
  }
  const [user = '', ...passwordParts] = values['follow-user'].split(':')
  // A Secret that was created from a file usually ends with a newline.
  const password = (values['follow-password'] || passwordParts.join(':')).replace(/\r?\n$/, '')
  if ((user === '') !== (password === '')) {
    throw invalidConfigError(
      'give both a user and a password: --follow-user=NAME:PASSWORD, or --follow-user with --follow-password',
    )
  }
  return {
    tlsFiles: ca === undefined && cert === undefined ? undefined : { ca, cert, key },
    credentials: user === '' ? undefined : { user: user.trimEnd(), password },
    protectsCertificate: cert !== undefined && !values['follow-allow-anonymous'],
    anonymousUrls: urlStrings(anonymousClientUrls(values)),
  }
}

/**
 * Returns the source's URLs, or undefined without `--follow`.
 * @throws ConfigError
 */
export function followedUrls(values: Values): readonly string[] | undefined {
  const urls = values.follow.map(({ text }) => text)
  if (urls.length === 0) return undefined
  if (values['enable-c-raft'])
    throw invalidConfigError('--follow cannot be used with --enable-c-raft: move such a cluster with a snapshot')
  if (values['restore-from'] !== '') {
    throw invalidConfigError('--follow and --restore-from both provide the initial data: give only one of them')
  }
  const ownUrls = [...values['listen-client-urls'], ...values['advertise-client-urls']].map(({ text }) => text)
  const own = urls.find((url) => ownUrls.includes(url))
  if (own !== undefined) {
    throw invalidConfigError(
      `--follow names this member's own client URL ${own}: give the URLs of the source, or change --listen-client-urls and --advertise-client-urls`,
    )
  }
  return urls
}

/**
 * Returns an error message unless a new replica has one initial member. Several initial members would each load a
 * different snapshot.
 */
export function checkSingleInitialMember(
  initialCluster: readonly InitialMember[],
  usesDiscovery: boolean,
): string | undefined {
  if (initialCluster.length === 1 && !usesDiscovery) return undefined
  const found = usesDiscovery ? 'discovery is configured' : `--initial-cluster lists ${initialCluster.length}`
  return `a replica starts with one member, but ${found}: start one member with --follow, and add the others with --join`
}
