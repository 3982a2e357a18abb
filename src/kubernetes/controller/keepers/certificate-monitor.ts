/**
 * Reports the cert-manager Certificates that are not issued or not renewed. The StatefulSet's annotation `keelson/certificates`
 * names them. The members keep serving with their current certificates, so nothing else would show the fault before these expire.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import { formatTime } from '../../../base/human-time.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Condition } from '../model/actions.ts'
import type { Kube, KubeCertificates } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { pollIntervalMs } from './certificate-keeper.ts'

export interface CertificateMonitorOptions {
  readonly kube: KubeCertificates & Pick<Kube, 'cached' | 'postEvent'>
  readonly clock: Clock
  readonly logger: Logger
}

/** How long a new or changed Certificate may take to become ready. */
const issuingMsMax = 60_000
/** A Certificate stays ready while its renewal fails. */
const renewalMsMax = 15 * 60_000

export class CertificateMonitor {
  readonly #options: CertificateMonitorOptions
  /** When each Certificate that does not exist was first missed. Helm creates it after the StatefulSet. */
  readonly #missedMs = new Map<string, number>()
  #last: { readonly atMs: number; readonly version: string } | undefined
  #condition: Condition | undefined

  constructor(options: CertificateMonitorOptions) {
    this.#options = options
  }

  /** Undefined if the release has no Certificates. */
  get condition(): Condition | undefined {
    return this.#condition
  }

  /** Reads the Certificates if a check is due. It rejects only on a bug. */
  async reconcile(): Promise<void> {
    const { kube, clock, logger } = this.#options
    const { annotations = {} } = kube.cached().set ?? {}
    const names = annotations[metadataKeys.certificates]?.match(/[^\s,]+/g) ?? []
    const version = `${names}/${annotations[metadataKeys.settingsDigest]}`
    const isCurrent = version === this.#last?.version && clock.monotonicMs() - this.#last.atMs < pollIntervalMs
    if (isCurrent && this.#condition?.reason !== 'Issuing') return
    this.#last = { atMs: clock.monotonicMs(), version }
    const before = this.#condition
    try {
      this.#condition = mergeConditions(await Promise.all(names.map((name) => this.#judge(name))))
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      // A failed request says nothing about a Certificate, so the verdict stays.
      logger.warn('cannot read the Certificates', { error })
    }
    if (this.#condition?.status !== 'False' || this.#condition.message === before?.message) return
    logger.warn(this.#condition.message, { reason: 'CertificateFailed' })
    kube.postEvent({ type: 'Warning', reason: 'CertificateFailed', message: this.#condition.message })
  }

  async #judge(name: string): Promise<Condition> {
    const { kube, clock } = this.#options
    const found = await kube.readCertificate(name)
    const nowMs = clock.wallMs()
    const notReady = (sinceMs: number, message: string): Condition =>
      nowMs - sinceMs < issuingMsMax
        ? verdict('Unknown', 'Issuing', `waiting for the Certificate ${name}`)
        : verdict('False', 'CertificateNotReady', message)
    if (found === undefined) {
      const missedMs = this.#missedMs.get(name) ?? nowMs
      this.#missedMs.set(name, missedMs)
      return notReady(missedMs, `the Certificate ${name} does not exist, so nothing renews it. Apply the chart again`)
    }
    this.#missedMs.delete(name)
    if (found === 'forbidden')
      return verdict(
        'True',
        'NotChecked',
        `to check the Certificate ${name}, the controller needs the permission to get it`,
      )
    if (found === 'notInstalled')
      return verdict('True', 'NotChecked', `nothing renews ${name}, because cert-manager is not installed`)
    const { notReadySinceMs, renewalMs = nowMs, message } = found
    const advice = `${message || 'cert-manager has not processed it'}. Check cert-manager and the issuer, beginning with 'kubectl describe certificate ${name}'`
    if (notReadySinceMs !== undefined)
      return notReady(notReadySinceMs, `the Certificate ${name} is not ready: ${advice}`)
    if (nowMs - renewalMs < renewalMsMax) return verdict('True', 'Synced', '')
    return verdict(
      'False',
      'RenewalOverdue',
      `the Certificate ${name} was due for renewal at ${formatTime(renewalMs)}: ${advice}`,
    )
  }
}

function verdict(status: Condition['status'], reason: string, message: string): Condition {
  return { type: 'CertificatesSynced', status, reason, message }
}

/** Merges verdicts of one type into a condition with the worst status, and with all messages of that status. */
export function mergeConditions(verdicts: readonly (Condition | undefined)[]): Condition | undefined {
  for (const status of ['False', 'Unknown', 'True']) {
    const matching = verdicts.flatMap((each) => (each?.status === status ? [each] : []))
    const explained = matching.filter(({ message }) => message !== '')
    const first = explained[0] ?? matching[0]
    if (first !== undefined) return { ...first, message: explained.map(({ message }) => message).join('; ') }
  }
  return undefined
}
