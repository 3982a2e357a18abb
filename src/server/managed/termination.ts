/** Asks the controller and the leader whether this pod must exit, and when it may. `safe-stop.ts` has the rules. */
import { hexId } from '../../base/bytes.ts'
import type { LifecycleClient } from '../../consensus/peer/lifecycle-client.ts'
import { MemberChangeKind } from '../../generated/keelson/lifecycle.ts'
import { sleep } from '../../platform/io/clock.ts'
import type { HostOptions } from '../member/host.ts'
import type { Member } from '../member/member.ts'
import { fetchIntent, type IntentResponse } from './intent.ts'
import { waitUntilSafeToStop } from './safe-stop.ts'

export interface TerminationOptions {
  /** The pod name. */
  readonly slot: string
  /** Tried in order. If empty, the pod does not ask the controller why it is being terminated. */
  readonly controllerUrls: readonly string[]
  /** The pod's termination grace period. */
  readonly graceMs: number
  /** How long a restart waits for the leader's permit. */
  readonly leaveTimeoutMs: number
  readonly host: HostOptions
  /** Aborted on process shutdown, which also interrupts quarantine. */
  readonly signal: AbortSignal
  /** Requests that the process exit so that its supervisor restarts it. */
  readonly onRestart: (why: string) => void
  /**
   * Called if the pod is terminating but this process missed the signal, which arrived before a handler was installed.
   */
  readonly onMissedShutdownSignal: () => void
}

interface PodView {
  /** Returns undefined while no member is running. */
  readonly member: () => Member | undefined
  readonly memberId: () => bigint | undefined
  readonly isRemoved: () => boolean
}

const intentPollMs = 5_000
const intentTimeoutMs = 2_000

export class Termination {
  readonly #options: TerminationOptions
  readonly #lifecycle: LifecycleClient
  readonly #pod: PodView
  #delayReason: string | undefined

  constructor(options: TerminationOptions, lifecycle: LifecycleClient, pod: PodView) {
    this.#options = options
    this.#lifecycle = lifecycle
    this.#pod = pod
  }

  /** The reason that shutdown is delayed, or undefined before the termination signal. */
  get delayReason(): string | undefined {
    return this.#delayReason
  }

  /** Call after the termination signal. Resolves when the process may exit. */
  async delayShutdown(): Promise<'stop' | 'removed'> {
    this.#delayReason = ''
    const { host, graceMs, leaveTimeoutMs } = this.#options
    await this.#pod.member()?.leadership.stepDown()
    let lastResponse: IntentResponse | undefined
    return waitUntilSafeToStop({
      clock: host.clock,
      logger: host.logger,
      graceMs,
      leaveTimeoutMs,
      electionTimeoutMs: host.config.electionTimeoutMs,
      queryIntent: async () => {
        const response = await this.#queryIntent()
        lastResponse = response ?? lastResponse
        return response?.intent
      },
      mustLeave: () => lastResponse?.mustLeave === true && this.#runningVoter() !== undefined,
      requestRestartPermit: () => this.#requestRestartPermit(),
      lacksLeader: () => this.#runningVoter()?.hasLeader() === false,
      isRemoved: this.#pod.isRemoved,
      removeSelf: () => this.#removeSelf(),
      onWait: (why) => {
        this.#delayReason = why
      },
    })
  }

  /**
   * Detects a missed termination signal. A container's first process ignores SIGTERM until it has installed a handler,
   * so a pod that is deleted just as it starts never sees the signal. This method polls the controller until the first
   * response, which states whether the pod is terminating.
   */
  async detectLostSignal(): Promise<void> {
    const { host, controllerUrls, signal, onMissedShutdownSignal } = this.#options
    if (controllerUrls.length === 0) return
    while (!signal.aborted && this.#delayReason === undefined) {
      const response = await this.#queryIntent()
      if (response !== undefined) {
        if (response.ending) onMissedShutdownSignal()
        return
      }
      await sleep(host.clock, intentPollMs)
    }
  }

  /** A quarantined pod holds no data that the cluster needs, so it may exit once its ordinal is no longer desired. */
  exitIfUnneededDuring<T>(quarantine: Promise<T>): Promise<T> {
    const { host, onRestart } = this.#options
    const poll = host.clock.every(intentPollMs, () => {
      this.#queryIntent().then((response) => {
        if (response !== undefined && response.intent !== 'restart')
          onRestart(`this pod is no longer needed: ${response.intent}`)
      }, host.onFatal)
    })
    return quarantine.finally(() => poll.cancel())
  }

  async #queryIntent(): Promise<IntentResponse | undefined> {
    const { slot, controllerUrls, host } = this.#options
    const id = this.#pod.memberId()
    const memberId = id === undefined ? '' : hexId(id)
    for (const url of controllerUrls) {
      try {
        return await fetchIntent(url, { slot, memberId }, intentTimeoutMs)
      } catch (error) {
        host.logger.debug('the controller did not respond', { url, error })
      }
    }
    return undefined
  }

  #runningVoter(): Member | undefined {
    const member = this.#pod.member()
    return member?.isLearner ? undefined : member
  }

  /** Requests a restart permit. A member that stays without a leader serves no clients, so it needs none. */
  async #requestRestartPermit(): Promise<string | undefined> {
    const member = this.#runningVoter()
    if (!member?.hasLeader()) return undefined
    const view = member.cluster.leaderView()
    if (view !== undefined) return member.leavePermits.requestRestart(member.memberId, view.voters)
    const leader = member.machine.membership.member(member.consensus.leader)
    const [url] = leader?.peerUrls ?? []
    if (url === undefined) return undefined
    try {
      const { granted, reason } = await this.#lifecycle.leave(url, member.memberId)
      return granted ? undefined : reason
    } catch (error) {
      this.#options.host.logger.debug('the leader did not respond', { 'peer-url': url, error })
      return 'the leader did not respond'
    }
  }

  async #removeSelf(): Promise<void> {
    const member = this.#pod.member()
    if (member === undefined) return
    try {
      await member.cluster.changes.execute({ kind: MemberChangeKind.REMOVE, memberId: member.memberId })
    } catch (error) {
      this.#options.host.logger.warn('cannot remove this member now; it remains a voter', { error })
    }
  }
}
