/**
 * Looks after the release's own CAs in the mode `certManager`, as `authority-plan.ts` decides. The StatefulSet's annotation
 * `keelson/authorities` names each CA's keeper. The controller writes only the CAs that it keeps, and reports a change of the others.
 */
import { BrokenInvariant, defined, unreachable } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { extendAuthority, issueKeyPair, type KeyPair } from '../../../platform/io/x509.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Condition } from '../model/actions.ts'
import type { Kube, KubeSecrets } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { type AuthorityPlan, planAuthority } from './authority-plan.ts'
import {
  type CertificateSide,
  firstAuthorityName,
  pollIntervalMs,
  readKeyPair,
  secretNames,
  validity,
} from './certificate-keeper.ts'

export interface AuthorityKeeperOptions {
  readonly kube: KubeSecrets & Pick<Kube, 'cached' | 'postEvent'>
  readonly clock: Clock
  readonly logger: Logger
  readonly statefulSet: string
}

/** The same as in the chart's Certificate for a CA. */
const lifetimeMs = 87_600 * 3_600_000

export class AuthorityKeeper {
  readonly #options: AuthorityKeeperOptions
  /** The CAs that cert-manager kept at the last check. It may delete their Secrets together with their Certificates. */
  readonly #inherited = new Map<CertificateSide, KeyPair | undefined>()
  #last: { readonly atMs: number; readonly keepers: string } | undefined
  #failingSinceMs: number | undefined
  #condition: Condition | undefined

  constructor(options: AuthorityKeeperOptions) {
    this.#options = options
  }

  /** Undefined if the release has no such CA. */
  get condition(): Condition | undefined {
    return this.#condition
  }

  /** Checks the CAs if a check is due. It rejects only on a bug. */
  async reconcile(): Promise<void> {
    const { kube, clock, logger } = this.#options
    const keepers = kube.cached().set?.annotations[metadataKeys.authorities] ?? ''
    if (keepers === this.#last?.keepers && clock.monotonicMs() - this.#last.atMs < pollIntervalMs) return
    this.#last = { atMs: clock.monotonicMs(), keepers }
    const sides = (['peer', 'client'] as const).filter((side) => keepers.includes(`${side}=`))
    const problems: string[] = []
    const failures: string[] = []
    for (const side of sides) {
      try {
        problems.push(...(await this.#reconcileSide(side, keepers.includes(`${side}=controller`))))
      } catch (error) {
        if (error instanceof BrokenInvariant) throw error
        failures.push(`cannot check the ${side} CA: ${errorMessage(error)}`)
      }
    }
    this.#failingSinceMs = failures.length === 0 ? undefined : (this.#failingSinceMs ?? clock.monotonicMs())
    // A failed request says nothing about a CA, so the verdict stays while the next passes retry.
    if (this.#failingSinceMs !== undefined && clock.monotonicMs() - this.#failingSinceMs < pollIntervalMs) {
      logger.info(failures.join('; '))
      this.#last = undefined
      return
    }
    const message = [...problems, ...failures].join('; ')
    if (message !== '' && message !== this.#condition?.message) {
      logger.warn(message, { reason: 'CertificateFailed' })
      kube.postEvent({ type: 'Warning', reason: 'CertificateFailed', message })
    }
    const verdict =
      message === ''
        ? ({ status: 'True', reason: 'Synced' } as const)
        : ({ status: 'False', reason: 'AuthorityNotKept' } as const)
    this.#condition = sides.length === 0 ? undefined : { type: 'CertificatesSynced', ...verdict, message }
  }

  /** Returns the problems that need an operator. */
  async #reconcileSide(side: CertificateSide, isKeeper: boolean): Promise<string[]> {
    const { kube, clock, statefulSet } = this.#options
    const names = secretNames(statefulSet, side)
    const secret = await kube.readSecret(names.authority)
    const members = await kube.readSecret(names.pair)
    const authority = readKeyPair(secret)
    const plan = planAuthority(authority, members?.data['ca.crt'] ?? '', clock.wallMs())
    if (!isKeeper && authority !== undefined) this.#inherited.set(side, authority)
    const next = isKeeper ? await this.#nextAuthority(plan, side, authority) : undefined
    if (next !== undefined) {
      const data = { 'tls.crt': next.cert, 'tls.key': next.key, 'ca.crt': next.cert }
      if (await kube.writeSecret(names.authority, { data, annotations: {} }, secret)) {
        this.#inherited.delete(side)
        kube.postEvent({
          type: 'Normal',
          reason: 'AuthorityRenewed',
          message: `the controller has written the CA in ${names.authority}`,
        })
      }
      // Judge the result in the next pass.
      this.#last = undefined
      return []
    }
    const danger = `${names.authority} is not the CA in ${names.pair}, so ${side}s that trust that CA fail after the next renewal`
    if (plan.kind === 'restore') return [`${danger}. Set tls.certManager.caKeeper=controller, which restores the CA`]
    if (plan.kind !== 'replaced') return []
    return [
      `${danger}. Restore the Secret, or give them the new CA${side === 'client' ? ' and new client certificates from it,' : ''} and renew the Certificate ${statefulSet}-${side}`,
    ]
  }

  async #nextAuthority(
    plan: AuthorityPlan,
    side: CertificateSide,
    authority: KeyPair | undefined,
  ): Promise<KeyPair | undefined> {
    const { clock, statefulSet } = this.#options
    const dates = validity(clock.wallMs(), lifetimeMs)
    const stored = (): KeyPair => defined(authority, 'only an existing CA is extended or restored')
    switch (plan.kind) {
      case 'keep':
      case 'replaced':
        return undefined
      case 'create':
        return (
          this.#inherited.get(side) ??
          issueKeyPair({ subject: { CN: firstAuthorityName(statefulSet, side) }, ...dates, purposes: ['authority'] })
        )
      case 'extend':
        return extendAuthority(stored(), dates)
      case 'restore':
        return { cert: plan.cert, key: stored().key }
      default:
        return unreachable(plan)
    }
  }
}
