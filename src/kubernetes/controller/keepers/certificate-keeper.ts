/**
 * Creates and renews the members' peer and client certificates in Secrets, on the schedule in `renewal.ts`. Members
 * reload changed files, so no restart is needed.
 *
 *   NAME-peer-tls, NAME-client-tls    tls.crt, tls.key, ca.crt: mounted by the pods
 *   NAME-peer-ca, NAME-client-ca      tls.crt, tls.key of the CA: not mounted by any pod. A cert-manager Issuer can
 *                                     use it to issue client certificates
 *
 * Every write is conditional on the resource version that was read, so a second controller does no harm.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { issueKeyPair, type KeyPair } from '../../../platform/io/x509.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Condition, Notice } from '../model/actions.ts'
import type { Kube, KubeSecret, KubeSecrets } from '../model/kube.ts'
import {
  type AuthorityChange,
  type CertificateLifetimes,
  findAuthorityChange,
  planRenewal,
  type StoredCertificates,
} from './renewal.ts'

/** Whether a certificate is presented to peers or to clients. */
export type CertificateSide = 'peer' | 'client'

export interface CertificateKeeperOptions {
  readonly kube: KubeSecrets & Pick<Kube, 'postEvent'>
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly statefulSet: string
  /** The host names for each certificate. A side that is omitted is managed externally. */
  readonly hosts: Readonly<Partial<Record<CertificateSide, readonly string[]>>>
  readonly lifetimes: CertificateLifetimes
}

const annotations = { since: 'keelson/trusted-since', renew: 'keelson/renew' } as const
/** The polling interval, which bounds how soon a deleted Secret or a renewal request is noticed. */
export const pollIntervalMs = 30_000
/** Certificates are backdated, because node clocks may be behind the controller's. */
const clockSkewMs = 5 * 60_000

export class CertificateKeeper {
  readonly #options: CertificateKeeperOptions
  #lastCheckMs = Number.NEGATIVE_INFINITY
  #peerCredentials: (KeyPair & { readonly ca: string }) | undefined
  #lastError = ''
  #failingSinceMs = 0
  /** Only clients may hold a copy of a CA. The members read theirs from the Secret. */
  #clientCaChange: AuthorityChange | undefined

  constructor(options: CertificateKeeperOptions) {
    this.#options = options
  }

  /**
   * The certificate that the controller presents to members, and the CAs that it trusts. Undefined until first loaded.
   */
  get peerCredentials(): (KeyPair & { readonly ca: string }) | undefined {
    return this.#peerCredentials
  }

  /** Undefined unless the clients' CA is about to change, or the renewal has been failing for longer than a brief fault of the API server. */
  get condition(): Condition | undefined {
    const { clock, statefulSet } = this.#options
    if (this.#lastError !== '' && clock.monotonicMs() - this.#failingSinceMs >= pollIntervalMs)
      return { type: 'CertificatesSynced', status: 'False', reason: 'RenewalFailed', message: this.#lastError }
    if (this.#clientCaChange === undefined) return undefined
    return { type: 'CertificatesSynced', status: 'False', ...describeChange(this.#clientCaChange, statefulSet) }
  }

  /**
   * Creates or renews the certificates if the polling interval has passed. Errors are reported and do not block other
   * work.
   */
  async reconcile(): Promise<void> {
    const { clock, hosts } = this.#options
    if (clock.monotonicMs() - this.#lastCheckMs < pollIntervalMs) return
    try {
      const peer = await this.#reconcileSide('peer', hosts.peer)
      const client = await this.#reconcileSide('client', hosts.client)
      if (peer && client) this.#lastCheckMs = clock.monotonicMs()
      this.#lastError = ''
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      this.#reportError(errorMessage(error))
    }
  }

  /**
   * Makes one change at a time and re-reads the Secrets after each. Returns false on a write conflict, or if the
   * StatefulSet does not exist yet.
   */
  async #reconcileSide(side: CertificateSide, hosts: readonly string[] | undefined): Promise<boolean> {
    if (hosts === undefined) return true
    const { kube, clock, statefulSet } = this.#options
    const names = secretNames(statefulSet, side)
    for (;;) {
      const authority = await kube.readSecret(names.authority)
      const pair = await kube.readSecret(names.pair)
      const stored = readStoredCertificates(authority, pair)
      const { toIssue, trusted } = this.#planRenewal(stored, side, hosts)
      if (toIssue === 'authority') {
        const { cert, key } = await this.#issueCa(side, authority === undefined && pair === undefined)
        const content = { data: { 'tls.crt': cert, 'tls.key': key }, annotations: {} }
        if (!(await kube.writeSecret(names.authority, content, authority))) return false
        this.#reportEvent('AuthorityRenewed', `${names.authority} holds a new CA, which is trusted from now on`)
        continue
      }
      if (toIssue === undefined && trusted.pem === stored.trusted.pem) {
        if (side === 'peer' && stored.pair !== undefined) this.#peerCredentials = { ...stored.pair, ca: trusted.pem }
        if (side === 'client') this.#clientCaChange = findAuthorityChange(stored, clock.wallMs())
        return true
      }
      const next = toIssue === 'certificate' ? await this.#issueCertificate(side, hosts, stored.authority) : stored.pair
      const data = { 'tls.crt': next?.cert ?? '', 'tls.key': next?.key ?? '', 'ca.crt': trusted.pem }
      const clearRequest = toIssue === 'certificate' && stored.renewalRequested ? { [annotations.renew]: null } : {}
      const since = { [annotations.since]: new Date(trusted.sinceMs).toISOString() }
      const content = { data, annotations: { ...since, ...clearRequest } }
      if (!(await kube.writeSecret(names.pair, content, pair))) return false
      if (toIssue === 'certificate') this.#reportEvent('CertificateRenewed', `${names.pair} holds a new certificate`)
    }
  }

  #planRenewal(stored: StoredCertificates, side: CertificateSide, hosts: readonly string[]) {
    const { clock, lifetimes, statefulSet } = this.#options
    const names = secretNames(statefulSet, side)
    try {
      return planRenewal(stored, { ...lifetimes, nowMs: clock.wallMs(), hosts, isCaCopied: side === 'client' })
    } catch (cause) {
      const why = errorMessage(cause)
      const text = `the Secrets ${names.authority} and ${names.pair} cannot be used: ${why}. Delete a Secret to have it recreated`
      throw new Error(text, { cause })
    }
  }

  #issueCa(side: CertificateSide, isFirst: boolean): Promise<KeyPair> {
    const { statefulSet, clock, entropy, lifetimes } = this.#options
    // A successor needs a unique subject, because two CAs are trusted at the same time during a rotation.
    const subject = {
      CN: firstAuthorityName(statefulSet, side) + (isFirst ? '' : ` ${entropy.bytes(4).toString('hex')}`),
    }
    return issueKeyPair({ subject, ...validity(clock.wallMs(), lifetimes.authorityMs), purposes: ['authority'] })
  }

  #issueCertificate(side: CertificateSide, hosts: readonly string[], issuer: KeyPair | undefined): Promise<KeyPair> {
    const { statefulSet, clock, lifetimes } = this.#options
    const purposes = ['server', 'client'] as const
    return issueKeyPair({
      subject: { CN: `${statefulSet}-${side}` },
      ...validity(clock.wallMs(), lifetimes.certificateMs),
      purposes,
      hosts,
      ...(issuer && { issuer }),
    })
  }

  #reportEvent(reason: Notice['reason'], message: string): void {
    this.#options.logger.info(message, { reason })
    this.#options.kube.postEvent({ type: 'Normal', reason, message })
  }

  /** Reports an error once, until the message changes. */
  #reportError(message: string): void {
    if (this.#lastError === '') this.#failingSinceMs = this.#options.clock.monotonicMs()
    if (message === this.#lastError) return
    this.#options.logger.warn('cannot create or renew the certificates', { error: message })
    this.#options.kube.postEvent({ type: 'Warning', reason: 'CertificateFailed', message })
    this.#lastError = message
  }
}

function describeChange(change: AuthorityChange, statefulSet: string): Pick<Condition, 'reason' | 'message'> {
  const { authority, pair } = secretNames(statefulSet, 'client')
  const steps = `ca.crt from ${pair} and then run 'kubectl annotate secret ${pair} ${annotations.renew}=now'`
  if (change === 'scheduled') {
    const message =
      `${authority} has a new CA, because the old one has reached two thirds of its lifetime. ` +
      `Clients that trust only the old one fail after the next renewal. Give them ${steps}`
    return { reason: 'AuthorityRotating', message }
  }
  const message =
    `${authority} is not the CA that signed ${pair}, so clients that trust only that signer fail after the next renewal. ` +
    `Restore the Secret ${authority}, or give them ${steps}`
  return { reason: 'AuthorityNotKept', message }
}

export function secretNames(
  statefulSet: string,
  side: CertificateSide,
): { readonly authority: string; readonly pair: string } {
  return { authority: `${statefulSet}-${side}-ca`, pair: `${statefulSet}-${side}-tls` }
}

/** The name in the chart's Certificate for a CA, so that cert-manager would keep such a CA and not replace it. */
export function firstAuthorityName(statefulSet: string, side: CertificateSide): string {
  return `${statefulSet} ${side} authority`
}

export function validity(nowMs: number, lifetimeMs: number): { readonly notBefore: Date; readonly notAfter: Date } {
  const backdateMs = Math.min(clockSkewMs, lifetimeMs / 10)
  return { notBefore: new Date(nowMs - backdateMs), notAfter: new Date(nowMs + lifetimeMs) }
}

function readStoredCertificates(authority: KubeSecret | undefined, pair: KubeSecret | undefined): StoredCertificates {
  const { [annotations.since]: since = '', [annotations.renew]: renew } = pair?.annotations ?? {}
  return {
    authority: readKeyPair(authority),
    pair: readKeyPair(pair),
    trusted: { pem: pair?.data['ca.crt'] ?? '', sinceMs: Date.parse(since) },
    renewalRequested: renew !== undefined,
  }
}

export function readKeyPair(secret: KubeSecret | undefined): KeyPair | undefined {
  const { 'tls.crt': cert = '', 'tls.key': key = '' } = secret?.data ?? {}
  return cert === '' || key === '' ? undefined : { cert, key }
}
