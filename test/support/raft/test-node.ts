/** A Raft node with an input that only tests need. */
import { noMember } from '../../../src/consensus/raft/entry.ts'
import { RawNode } from '../../../src/consensus/raft/raw-node.ts'

export class TestNode extends RawNode {
  /** Makes a follower respond to candidates at once, until the next message from its leader. */
  forgetLeader(): void {
    const { state } = this.core
    if (state.role === 'follower') state.leader = noMember
  }
}
