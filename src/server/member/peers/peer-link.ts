/** A member's interface to the peer transport. */

import type { PeerCaller } from '../../../consensus/peer/calls.ts'
import type { Message, MessageType } from '../../../consensus/raft/message.ts'
import type { PeerConnectivity } from '../../../state/cluster/conf-changes.ts'
import type { Member } from '../../../state/cluster/membership.ts'

export interface PeerLink extends PeerCaller {
  readonly connectivity: PeerConnectivity
  /** The random ID of this process, if it has a transport. */
  readonly instance?: string
  /** Best effort. Raft resends lost messages. */
  send(messages: readonly Message[]): void
  /** Sent messages leave at the end of the current task, or at this call. */
  flush(): void
  /** Sends to another member's `RegionsPort`, best effort. */
  sendRegionPacket(to: bigint, bytes: Buffer, urgent: boolean): void
  /** Updates the member list, which includes this member. */
  setMembers(members: readonly Member[]): void
  /** Drops the peers whose data directories contradict the current records. */
  recheckDirectories?(): void
  /**
   * The version that another member reports at `/version`, encoded with its protocol level. Rejects if the request
   * fails.
   */
  versionOf(id: bigint): Promise<string>
  /** Returns when the member connected, in monotonic milliseconds, or undefined if it is not connected. */
  connectedSinceMs(id: bigint): number | undefined
  /** Returns the shortest recent round trip to the member, or infinity if none is known. */
  roundTripMs(id: bigint): number
}

/** Message types that can be large. They use a separate queue, so that they never delay heartbeats and votes. */
const bulky: ReadonlySet<MessageType> = new Set<MessageType>(['MsgApp', 'MsgProp', 'MsgFastProp', 'MsgSnap'])

export function isUrgent(message: Message): boolean {
  return !bulky.has(message.type) && message.slots.length === 0
}
