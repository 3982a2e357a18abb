/**
 * A second connection to the endpoint in use. If the endpoint is a load balancer, the connection may reach another member,
 * or the same unhealthy member again. It is therefore replaced until it proves its health.
 */
import type { Link } from './link.ts'
import type { Survey } from './probe.ts'

/** The time to prove health grows, for slow links, and so that clients do not flood a failed cluster with handshakes. */
const firstTrialMs = 1000
const trialGrowth = 1.5
const trialMsMax = 8000

export class SpareLink implements Disposable {
  readonly #survey: Survey
  readonly #open: () => Link
  #link: Link | undefined
  #trialMs = firstTrialMs
  #replaceAtMs = 0

  constructor(survey: Survey, open: () => Link) {
    this.#survey = survey
    this.#open = open
  }

  /** Returns the connection to probe now. */
  get(): Link {
    const survey = this.#survey
    if (this.#link !== undefined) {
      if (survey.elapsedMs < this.#replaceAtMs || survey.read(this.#link).state === 'healthy') return this.#link
      this.#link.close()
      this.#trialMs = Math.min(this.#trialMs * trialGrowth, trialMsMax)
    }
    this.#replaceAtMs = survey.elapsedMs + this.#trialMs
    this.#link = this.#open()
    return this.#link
  }

  /** Returns the connection, if one was opened. The caller must close it. */
  take(): Link | undefined {
    const link = this.#link
    this.#link = undefined
    return link
  }

  [Symbol.dispose](): void {
    this.take()?.close()
  }
}
