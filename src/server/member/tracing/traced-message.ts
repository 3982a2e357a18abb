/** Trace context carried by peer messages. The Raft core ignores it. */
import type { Message } from '../../../consensus/raft/message.ts'

export interface EntryTrace {
  /**
   * For `MsgApp`, the entry's log index. For `MsgProp`, its position in `entries`, because it has no index yet. For
   * `MsgSnap`, 0.
   */
  readonly index: number
  /** The parent span for the receiver's work on the entry. */
  readonly traceparent: string
  readonly tracestate?: string | undefined
}

export interface TracedMessage extends Message {
  /** Almost always undefined. */
  readonly traces?: readonly EntryTrace[] | undefined
}
