/**
 * Runs a search: scans in slices, matches each batch and streams the hits. The total output is bounded, so the search
 * never waits for the client.
 */

import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import {
  type SearchMatchInit,
  type SearchRequest,
  type SearchResponseInit,
  SearchTarget,
} from '../../../generated/keelson/explorer.ts'
import { Code } from '../../../rules/errors.ts'
import { KeyValueBatch } from '../../../state/mvcc/explore/batch.ts'
import { type KeyspaceReader, listBytesMax, prefixSpan } from '../../../state/mvcc/explore/keyspace-reader.ts'
import { scan } from '../../../state/mvcc/explore/scan.ts'
import { failure, type ResponseStream, type Timers } from '../calls/service.ts'
import type { MatchResult } from './match-runner.ts'
import { Matcher } from './matcher.ts'

const patternLengthMax = 1000
const progressMs = 200
/**
 * Throttles a search while clients are writing. An unthrottled in-memory search is three times as fast, but keeps two
 * CPUs busy.
 */
const keysPerMsMax = 450

export interface SearchContext {
  readonly reader: KeyspaceReader
  readonly stream: ResponseStream<SearchResponseInit>
  readonly header: ResponseHeader
  readonly timers: Timers
}

export async function search(request: SearchRequest, context: SearchContext): Promise<void> {
  const { length } = request.pattern
  if (length === 0 || length > patternLengthMax) {
    throw failure(
      Code.InvalidArgument,
      `keelson: the pattern has ${length} characters: it must have 1 to ${patternLengthMax}`,
    )
  }
  const matcher = new Matcher(request, context.timers)
  context.stream.onEnd(() => matcher.cancel())
  try {
    // Match an empty batch so that an invalid pattern is reported even if there are no keys.
    await matcher.match(new KeyValueBatch())
    await sendMatches(request, matcher, context)
  } finally {
    await matcher.close()
  }
}

async function sendMatches(request: SearchRequest, matcher: Matcher, context: SearchContext): Promise<void> {
  const { reader, stream, header, timers } = context
  const { prefix, target, deleted } = request
  const progress = { header, total: reader.count(prefixSpan(prefix)), scanned: 0 }
  const remaining = { matches: request.limit, bytes: 2 * listBytesMax }
  let sentMs = timers.nowMs()
  const batches = scan(reader, { prefix, deleted, values: target !== SearchTarget.KEYS })
  for await (const { batch, hits } of matchBatches(throttle(batches, context), matcher)) {
    const matches: SearchMatchInit[] = []
    progress.scanned += batch.live
    for (const { at, ...hit } of hits) {
      const { key, modRevision, deleted: isDeleted } = batch.item(at)
      if (isDeleted && hit.inKey !== true) continue
      if (remaining.matches === 0 || remaining.bytes < 0) {
        stream.write({ ...progress, matches, more: true })
        return
      }
      matches.push({ key, modRevision, ...(isDeleted ? { deleted: true, inKey: true } : hit) })
      remaining.matches--
      remaining.bytes -= key.length
    }
    if (matches.length === 0 && timers.nowMs() - sentMs < progressMs) continue
    stream.write({ ...progress, matches })
    sentMs = timers.nowMs()
  }
  stream.write({ ...progress, total: progress.scanned })
}

async function* throttle(
  source: AsyncIterable<KeyValueBatch>,
  { reader, timers }: SearchContext,
): AsyncGenerator<KeyValueBatch> {
  let startMs = timers.nowMs()
  for await (const batch of source) {
    yield batch
    const earlyMs = startMs + batch.count / keysPerMsMax - timers.nowMs()
    const hasNewWrites = reader.state.revision > reader.revision
    if (hasNewWrites && earlyMs >= 1) await new Promise<void>((resolve) => timers.after(earlyMs, resolve))
    startMs = timers.nowMs()
  }
}

/** Fills the next batch while the thread matches the current one. */
async function* matchBatches(
  source: AsyncGenerator<KeyValueBatch>,
  matcher: Matcher,
): AsyncGenerator<{ batch: KeyValueBatch; hits: readonly MatchResult[] }> {
  try {
    for (let step = await source.next(); step.done !== true;) {
      const [hits, next] = await Promise.all([matcher.match(step.value), source.next()])
      yield { batch: step.value, hits }
      step = next
    }
  } finally {
    await source.return(undefined)
  }
}
