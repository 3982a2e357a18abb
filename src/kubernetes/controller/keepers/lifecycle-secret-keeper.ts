/**
 * Creates the Secret NAME-lifecycle, with which members and controller sign their calls when there is no peer TLS.
 *
 * The chart cannot generate the secret: Argo CD and `helm template` render without a cluster, so every render would
 * hold a new value. Members read the secret once, at start, and reject peers that have a different secret. Therefore:
 *
 *  1. An existing Secret is never overwritten. If two controllers race, one creation fails and both use the winner's value.
 *  2. A deleted Secret is restored with the value that this controller last read.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { parseLifecycleSecret } from '../../../platform/kubernetes/lifecycle-secret.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Notice } from '../model/actions.ts'
import type { Kube, KubeSecrets } from '../model/kube.ts'

export interface LifecycleSecretKeeperOptions {
  readonly kube: KubeSecrets & Pick<Kube, 'postEvent' | 'cached'>
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly statefulSet: string
}

const checkIntervalMs = 30_000
const secretBytes = 32

export class LifecycleSecretKeeper {
  readonly #options: LifecycleSecretKeeperOptions
  readonly #name: string
  #secret: Buffer | undefined
  #checkedMs = Number.NEGATIVE_INFINITY
  #lastFailure = ''

  constructor(options: LifecycleSecretKeeperOptions) {
    this.#options = options
    this.#name = `${options.statefulSet}-lifecycle`
  }

  /** Undefined until the Secret has been read or created. */
  get secret(): Buffer | undefined {
    return this.#secret
  }

  /** Reads or creates the Secret if a check is due. A failure is reported once, and the next call retries. */
  async reconcile(): Promise<void> {
    const { clock, kube } = this.#options
    // Wait for the pod list, because `#create` warns if it generates a new secret while members are running.
    if (!kube.cached().synced || clock.monotonicMs() - this.#checkedMs < checkIntervalMs) return
    try {
      if ((await this.#read()) || (await this.#create())) this.#checkedMs = clock.monotonicMs()
      this.#lastFailure = ''
    } catch (error) {
      if (error instanceof BrokenInvariant || !(error instanceof Error)) throw error
      const message = `cannot read or create the Secret ${this.#name}: ${error.message}`
      if (message !== this.#lastFailure) this.#report('Warning', 'LifecycleSecretFailed', message)
      this.#lastFailure = message
    }
  }

  async #read(): Promise<boolean> {
    const found = await this.#options.kube.readSecret(this.#name)
    if (found !== undefined) this.#secret = parseLifecycleSecret(found.data['secret'] ?? '', 'its key "secret"')
    return found !== undefined
  }

  /** Returns false if another controller created the Secret first, or if the StatefulSet does not exist. */
  async #create(): Promise<boolean> {
    const { kube, entropy } = this.#options
    const isRestored = this.#secret !== undefined
    const secret = this.#secret ?? Buffer.from(entropy.bytes(secretBytes).toString('hex'))
    const content = { type: 'Opaque', data: { secret: secret.toString() }, annotations: {} } as const
    if (!(await kube.writeSecret(this.#name, content, undefined))) return false
    this.#secret = secret
    if (isRestored) {
      this.#report('Normal', 'LifecycleSecretCreated', `${this.#name} was deleted, and is restored with the same value`)
    } else if (kube.cached().pods.some(({ running }) => running)) {
      const remedy = 'If the running members used an earlier secret, delete all of their pods at once'
      this.#report('Warning', 'LifecycleSecretCreated', `${this.#name} holds a new secret. ${remedy}`)
    } else {
      this.#report('Normal', 'LifecycleSecretCreated', `${this.#name} holds a new secret`)
    }
    return true
  }

  #report(type: Notice['type'], reason: Notice['reason'], message: string): void {
    const { logger, kube } = this.#options
    logger[type === 'Warning' ? 'warn' : 'info'](message, { reason })
    kube.postEvent({ type, reason, message })
  }
}
