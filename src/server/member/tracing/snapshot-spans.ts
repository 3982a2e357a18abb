/** Traces a snapshot transfer as one trace across both members. */
import type { Message } from '../../../consensus/raft/message.ts'
import type { Span, Tracer } from '../../../platform/telemetry/tracing.ts'
import type { TracedMessage } from './traced-message.ts'

/** Starts the sender's span and adds its context to the message. */
export function startSnapshotSendSpan(
  message: Message,
  tracer: Pick<Tracer, 'start'> | undefined,
): { readonly message: TracedMessage; readonly span: Span | undefined } {
  const attributes = { 'keelson.peer.id': message.to.toString(16) }
  const span = tracer?.start('raft.snapshot.send', { kind: 'producer', always: true, attributes })
  if (span === undefined) return { message, span }
  return { message: { ...message, traces: [{ index: 0, traceparent: span.traceparent }] }, span }
}

export function startSnapshotInstallSpan(
  { from, snapshot, traces }: TracedMessage,
  tracer: Pick<Tracer, 'start'> | undefined,
): Span | undefined {
  const attributes = { 'keelson.peer.id': from.toString(16), 'keelson.raft.snapshot.index': snapshot?.index ?? 0 }
  const traceparent = traces?.[0]?.traceparent
  return tracer?.start('raft.snapshot.install', { kind: 'consumer', always: true, traceparent, attributes })
}

/** Passes the chunks through, and records their count and size on the span. */
export async function* countChunks(chunks: AsyncIterable<Buffer>, span: Span): AsyncGenerator<Buffer> {
  let bytes = 0
  let count = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    count++
    yield chunk
  }
  span.set('keelson.bytes', bytes)
  span.set('keelson.chunks', count)
}
