import type { ResponseOf } from '../../../consensus/peer/calls.ts'
import { RequestError } from '../../../rules/errors.ts'
import { hashPage, type PageHash, type PageRequest } from '../../../state/mvcc/hash/hash-page.ts'
import {
  hashSample,
  type KeySample,
  readNewestRows,
  readSample,
  sampleKeys,
  sampleUnflushedKeys,
} from '../../../state/mvcc/hash/key-sample.ts'
import { hasLostRows } from '../../../storage/engine/damage.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { readCounters } from './counters.ts'
import type { Evidence, EvidenceRequest } from './evidence.ts'

/** Reads this member's state for a comparison, its own or a peer's. */
export class Readings {
  readonly #machine: StateMachine
  readonly #linearize: () => Promise<void>

  constructor(machine: StateMachine, linearize: () => Promise<void>) {
    this.#machine = machine
    this.#linearize = linearize
  }

  async readSample(sample: KeySample): Promise<ResponseOf<'historySample'>> {
    await this.#linearize()
    const counters = readCounters(this.#machine)
    return { ...counters, hash: await hashSample(this.#machine.store.state, sample, counters.revision) }
  }

  async hashPage(request: PageRequest): Promise<PageHash> {
    const { store } = this.#machine
    store.requireKeys()
    if (store.revision < request.revision || store.compactRevision < request.compactRevision) await this.#linearize()
    const isFlushed = (): boolean => store.state.log.flushedRevision >= Math.min(request.revision, store.revision)
    if (!isFlushed()) await this.#machine.drain()
    // A paused apply withholds its rows, which would look like a difference.
    if (!isFlushed()) throw new RequestError('FutureRevision')
    return hashPage(store.state, request)
  }

  /** Waits for no leader, apply or flush, and tolerates damaged rows. */
  async readEvidence({ keys, withValues, revision }: EvidenceRequest): Promise<Evidence> {
    const { state, loadFailure } = this.#machine.store
    if (loadFailure !== undefined) {
      const rows = await readNewestRows(state.engine, withValues)
      const { revision: own } = state
      // A lost row may have superseded any row of an earlier revision.
      const current = hasLostRows(loadFailure) ? rows.filter(({ modRevision }) => modRevision === own) : rows
      return { appliedIndex: this.#machine.appliedIndex, revision: own, readRevision: own, rows: current }
    }
    const ownKeys = [...sampleUnflushedKeys(state, revision), ...(await sampleKeys(state.engine, revision))]
    const sample = { keys: [...new Set([...keys, ...ownKeys])], withValues }
    const position = { appliedIndex: this.#machine.appliedIndex, revision: state.revision }
    return { ...position, ...(await readSample(state, sample, revision)) }
  }
}
