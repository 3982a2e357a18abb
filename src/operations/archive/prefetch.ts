/** Downloads segments in parallel. A generation has thousands of small ones, so the latency of a request would dominate. */
import { assert, defined } from '../../base/assert.ts'
import { type Generation, segmentName } from './archive.ts'

/** Below the 50 connections of the S3 client, so that an archiver can write while it verifies. */
export const prefetchFilesMax = 32
/** Counts the stored bytes. A segment is decompressed only when its turn comes. */
export const prefetchBytesMax = 24 << 20
/** A directory's listing has no sizes, so its segments count as full. */
const unknownBytes = 8 << 20

interface Download {
  readonly name: string
  readonly bytes: number
  readonly outcome: Promise<[PromiseSettledResult<Buffer>]>
}

export class SegmentPrefetcher implements AsyncDisposable {
  readonly #generation: Generation
  readonly #download: (name: string) => Promise<Buffer>
  readonly #window: Download[] = []
  /** The position in `generation.segments` of the next download. */
  #next: number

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
    const [outcome] = await download.outcome
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }

  #fillWindow(): void {
    const { id, segments, sizes } = this.#generation
    let windowBytes = this.#window.reduce((sum, { bytes }) => sum + bytes, 0)
    for (; this.#window.length < prefetchFilesMax; this.#next++) {
      const number = segments[this.#next]
      const bytes = sizes?.[this.#next] ?? unknownBytes
      windowBytes += bytes
      if (number === undefined || (windowBytes > prefetchBytesMax && this.#window.length > 0)) return
      const name = segmentName(id, number)
      this.#window.push({ name, bytes, outcome: Promise.allSettled([this.#download(name)]) })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#window.map(({ outcome }) => outcome))
  }
}
