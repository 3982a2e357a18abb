/**
 * Remembers when the store had which revision, across restarts.
 *
 * A sample ages only while the member runs, so its age is never overestimated. Counting the downtime would need the wall
 * clock, which is least reliable just after a boot. The file is in the state's directory, because another state may have
 * another history. Losing the file only delays a compaction.
 *
 *   | crc32c of the JSON, in decimal | newline | JSON: [ageMs, revision][], oldest first |
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { stateNames } from '../data-files.ts'
import { RevisionAges } from './revision-ages.ts'

/** Limits the writes for a retention of a few seconds. */
const saveIntervalMinMs = 1_000

export interface RevisionSamplesOptions {
  readonly files: Files
  readonly directory: string
  readonly clock: Clock
  readonly logger: Logger
  readonly revision: () => number
}

export class RevisionSamples {
  readonly #options: RevisionSamplesOptions
  readonly #retentionMs: number
  readonly #path: string
  readonly #ages: RevisionAges
  #savedMs = Number.NEGATIVE_INFINITY
  /** The load or save in progress. Never rejects. */
  #pending: Promise<void> | undefined

  constructor(options: RevisionSamplesOptions, retentionMs: number) {
    this.#options = options
    this.#retentionMs = retentionMs
    this.#ages = new RevisionAges(retentionMs)
    this.#path = join(options.directory, stateNames.revisionSamples)
  }

  /** Takes the first sample, and loads those of earlier runs in the background. */
  start(): void {
    this.#run('load', () => this.#load())
    this.sample()
  }

  /** Samples the revision. Returns the newest revision that is at least as old as the retention, if any is known. */
  sample(): number | undefined {
    const atMs = this.#options.clock.monotonicMs()
    this.#ages.add({ atMs, revision: this.#options.revision() })
    if (atMs - this.#savedMs >= saveIntervalMinMs) this.#run('save', () => this.#save())
    return this.#ages.findExpired(atMs)
  }

  async close(): Promise<void> {
    await this.#pending
    this.#run('save', () => this.#save())
    await this.#pending
  }

  /** Skips the work if the file is in use. */
  #run(action: string, work: () => Promise<void>): void {
    this.#pending ??= work()
      .catch((error: unknown) =>
        this.#options.logger.warn(`cannot ${action} the ages of revisions: auto-compaction may keep more history`, {
          error,
        }),
      )
      .finally(() => {
        this.#pending = undefined
      })
  }

  async #load(): Promise<void> {
    const { files, clock } = this.#options
    const startMs = clock.monotonicMs()
    const startRevision = this.#options.revision()
    if ((await files.stat(this.#path)) === undefined) return
    const [checksum, json = ''] = (await files.readFile(this.#path)).toString().split('\n')
    if (checksum !== String(crc32c(Buffer.from(json)))) throw new Error(`${this.#path} is damaged`)
    const saved: [ageMs: number, revision: number][] = JSON.parse(json)
    // If the state went back to an older copy, new writes will reuse the later revisions.
    const earlier = saved.map(([ageMs, revision]) => ({
      atMs: startMs - ageMs,
      revision: Math.min(revision, startRevision),
    }))
    this.#ages.addEarlier(earlier)
  }

  async #save(): Promise<void> {
    const newest = this.#ages.samples.at(-1)
    // An idle member stops writing once the file shows all of its history as expired.
    if (newest === undefined || this.#savedMs - newest.atMs >= this.#retentionMs) return
    const nowMs = this.#options.clock.monotonicMs()
    this.#savedMs = nowMs
    const json = JSON.stringify(this.#ages.samples.map(({ atMs, revision }) => [Math.floor(nowMs - atMs), revision]))
    await replaceFile(this.#options.files, this.#path, `${crc32c(Buffer.from(json))}\n${json}`)
  }
}
