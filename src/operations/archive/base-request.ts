/**
 * Asks a running archiver for a base now. The request is a file in the archive, so it works from every machine that
 * can write there. The archiver deletes the file to accept the request.
 */
import { realClock, sleep } from '../../platform/io/clock.ts'
import { type Archive, baseRequestName, segmentName } from './archive.ts'
import { noArchiveError } from './chain.ts'
import { Inventory } from './inventory.ts'
import type { SegmentHeader } from './segment.ts'

/** The longest time between two checks of an archiver for a request. */
export const requestPollMsMax = 5000
const pollMs = 250

/**
 * Returns segment 0 of the new generation.
 * @throws Error if the generation does not exist after `timeoutMs`; the signal's reason
 */
export async function requestBase(archive: Archive, timeoutMs: number, signal: AbortSignal): Promise<SegmentHeader> {
  const newest = await (await Inventory.take(archive)).findNewestGeneration()
  if (newest === undefined) throw noArchiveError(archive)
  const id = newest.id + 1
  const name = baseRequestName(id)
  const startMs = realClock.monotonicMs()
  await archive.write(name, Buffer.alloc(0))
  try {
    while (!(await archive.exists(segmentName(id, 0)))) {
      const waitedMs = realClock.monotonicMs() - startMs
      if (waitedMs > Math.min(timeoutMs, 12 * requestPollMsMax) && (await archive.exists(name))) {
        throw new Error(
          `no archiver has accepted the request: check that 'keelsonctl archive run' is writing to ${archive.location}`,
        )
      }
      if (waitedMs > timeoutMs)
        throw new Error("the archiver is still saving the base: watch its log, or check 'archive list' later")
      await sleep(realClock, Math.min(requestPollMsMax, pollMs + waitedMs / 10), signal)
      signal.throwIfAborted()
    }
  } finally {
    await archive.remove(name)
  }
  return (await archive.readSegment({ id, segments: [0] }, 0)).header
}
