/**
 * Downloads segments in parallel. A generation has thousands of small ones, so the latency of a request would dominate.
 *
 * A store may limit connections or requests, so it counts as unavailable only if a request fails while it runs alone.
 */
import { assert, defined } from '../../base/assert.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'
import { type Generation, StoreUnavailable, segmentName } from './archive.ts'

/** Below the 50 connections of the S3 client, so that an archiver can write while it verifies. */
export const prefetchFilesMax = 32
/** Counts the stored bytes. A segment is decompressed only when its turn comes. */
export const prefetchBytesMax = 24 << 20
/** A directory's listing has no sizes, so its segments count as full. */
const unknownBytes = 8 << 20
/** Lets a limit on the requests per second recover. */
const recoveryMs = 1000

interface Download {
  readonly name: string
  readonly bytes: number
  isAlone: boolean
  outcome: Promise<[PromiseSettledResult<Buffer>]>
}

async function wasUnavailable(download: Download): Promise<boolean> {
  const [outcome] = await download.outcome
  return outcome.status === 'rejected' && outcome.reason instanceof StoreUnavailable
}

export class SegmentPrefetcher implements AsyncDisposable {
  readonly #generation: Generation
  readonly #download: (name: string) => Promise<Buffer>
  readonly #window: Download[] = []
  /** The position in `generation.segments` of the next download. */
  #next: number
  #filesMax = prefetchFilesMax

  constructor(generation: Generation, from: number, download: (name: string) => Promise<Buffer>) {
    this.#generation = generation
    this.#download = download
    this.#next = generation.segments.findIndex((number) => number >= from)
  }

  /** Must be called for the listed segments in order. A failed download throws only when its segment is read. */
  readonly read = async (name: string): Promise<Buffer> => {
    this.#fillWindow()
    const download = defined(this.#window.shift(), 'only listed segments are read')
    assert(download.name === name, 'segments are read in order', name)
    if (!download.isAlone && (await wasUnavailable(download))) await this.#shrinkAndRetry([download, ...this.#window])
    const [outcome] = await download.outcome
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }

  async #shrinkAndRetry(downloads: readonly Download[]): Promise<void> {
    await Promise.all(downloads.map(({ outcome }) => outcome))
    this.#filesMax = Math.ceil(this.#filesMax / 4)
    await sleep(realClock, recoveryMs)
    for (const download of downloads) {
      if (!(await wasUnavailable(download))) continue
      download.isAlone = true
      download.outcome = Promise.allSettled([this.#download(download.name)])
      if (await wasUnavailable(download)) return
    }
  }

  #fillWindow(): void {
    const { id, segments, sizes } = this.#generation
    let windowBytes = this.#window.reduce((sum, { bytes }) => sum + bytes, 0)
    for (; this.#window.length < this.#filesMax; this.#next++) {
      const number = segments[this.#next]
      const bytes = sizes?.[this.#next] ?? unknownBytes
      windowBytes += bytes
      if (number === undefined || (windowBytes > prefetchBytesMax && this.#window.length > 0)) return
      const name = segmentName(id, number)
      this.#window.push({
        name,
        bytes,
        isAlone: this.#filesMax === 1,
        outcome: Promise.allSettled([this.#download(name)]),
      })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#window.map(({ outcome }) => outcome))
  }
}
