import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { conditionTable } from '../condition/permits.ts'
import { isUnknownCall } from '../history/messages.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { queryTimeoutMs, readCondition, readMembers } from '../peers/queries.ts'
import type { PeerState } from './detector.ts'

const pauseMs = 500

export interface PeerSurveyOptions {
  readonly peers: Pick<PeerLink, 'call'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Asks peers again and again whether they serve, with calls that earlier releases know too. */
export class PeerSurvey {
  readonly #options: PeerSurveyOptions
  readonly #states = new Map<bigint, PeerState>()
  readonly #stopped = new AbortController()

  constructor(options: PeerSurveyOptions) {
    this.#options = options
  }

  /** Returns the latest result. The first call for a peer starts to ask it. */
  read(id: bigint): PeerState {
    const known = this.#states.get(id)
    if (known !== undefined) return known
    const asked = { id, status: 'asked', isReady: false } as const
    this.#states.set(id, asked)
    void this.#keepAsking(id) // never rejects
    return asked
  }

  stop(): void {
    this.#stopped.abort()
  }

  async #keepAsking(id: bigint): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      this.#states.set(id, await this.#ask(id))
      await sleep(this.#options.clock, pauseMs, signal)
    }
  }

  async #ask(id: bigint): Promise<PeerState> {
    const { peers, logger } = this.#options
    let state: PeerState = { id, status: 'silent', isReady: false }
    try {
      const { condition, isSick } = await readCondition(peers, id).catch(assumeHealthyIfOld)
      const { serves, leads } = conditionTable[condition]
      state = { id, status: 'responds', isReady: serves && leads && !isSick }
      if (!serves) return state
      // Without a quorum the read takes its whole timeout, and the peer must not count as silent for that long.
      if (this.read(id).status === 'asked') this.#states.set(id, state)
      await readMembers(peers, id, queryTimeoutMs)
      return { ...state, status: 'serves' }
    } catch (error) {
      logger.debug('a peer serves no linearizable read', { 'remote-peer-id': hexId(id), error })
      return { id, status: error instanceof RequestError ? 'responds' : state.status, isReady: false }
    }
  }
}

/** Release 0.4 does not report its condition. */
function assumeHealthyIfOld(error: unknown): { readonly condition: 'healthy'; readonly isSick: false } {
  if (!isUnknownCall(error)) throw error
  return { condition: 'healthy', isSick: false }
}
