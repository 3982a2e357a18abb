/**
 * Decides whether root's Secret may replace root's password.
 *
 * In a cluster that had a root user before the controller managed it, the Secret may be outdated or newly generated, and applying it
 * would lock out every client that knows the real password. The Secret therefore takes over only when it has matched once, or has
 * been changed since the mismatch was found. A new release is managed from the start, also if it restores a backup.
 */
import { createHash, createHmac } from 'node:crypto'
import type { AccessRecord } from './release-access.ts'

export interface RootLogin {
  /** Undefined if the cluster has no root user. */
  readonly hash: string | undefined
  readonly password: string
  readonly matches: boolean
}

export function recordRootLogin(record: AccessRecord, { hash, password, matches }: RootLogin): AccessRecord {
  const managed = { ...record, managesRoot: true, rootMismatch: undefined }
  if (record.managesRoot === true || hash === undefined || matches) return managed
  // The hash is secret and salted, so the fingerprint is of no use for guessing either password.
  const ofHash = createHash('sha256').update(hash).digest('hex').slice(0, 16)
  const rootMismatch = `${ofHash}.${createHmac('sha256', hash).update(password).digest('hex').slice(0, 16)}`
  const onlySecretChanged = record.rootMismatch?.startsWith(ofHash) === true && record.rootMismatch !== rootMismatch
  return onlySecretChanged ? managed : { ...record, rootMismatch }
}
