/** A Raft node that imitates two settings of etcd's library, which its scenario files use and Keelson does not have. */
import type { ConfChange, ConfState } from '../../src/consensus/raft/conf-state.ts'
import type { Message } from '../../src/consensus/raft/message.ts'
import type { ProposeResult, RaftConfig, StepResult } from '../../src/consensus/raft/ready.ts'
import { TestNode } from '../support/raft/test-node.ts'

export interface Imitations {
  /** A leader that has applied its own removal continues to replicate, and drops proposals. */
  readonly leadsAfterRemoval: boolean
  /** A leader appends a config change even while another is pending. */
  readonly acceptsAnyChange: boolean
}

const dropped = { ok: false, dropped: 'noLeader' } as const

export class ScenarioNode extends TestNode {
  readonly #imitations: Imitations

  constructor(config: RaftConfig & Imitations) {
    super(config)
    this.#imitations = config
  }

  restartElectionTimer(): void {
    this.core.timer.restart()
  }

  override applyConfChange(change: ConfChange): ConfState {
    if (!this.#imitations.leadsAfterRemoval) return super.applyConfChange(change)
    this.core.follow = () => undefined
    try {
      return super.applyConfChange(change)
    } finally {
      Reflect.deleteProperty(this.core, 'follow')
    }
  }

  override proposeConfChange(change: ConfChange): ProposeResult {
    const intake = this.core.leadership?.intake
    if (intake !== undefined && this.#imitations.acceptsAnyChange) intake.objectionTo = () => undefined
    return this.#isRemovedLeader ? dropped : super.proposeConfChange(change)
  }

  override propose(data: Buffer): ProposeResult {
    return this.#isRemovedLeader ? dropped : super.propose(data)
  }

  override step(message: Message): StepResult {
    return this.#isRemovedLeader && message.type === 'MsgProp' ? dropped : super.step(message)
  }

  get #isRemovedLeader(): boolean {
    return this.core.role === 'leader' && !this.core.config.has(this.core.id)
  }
}
