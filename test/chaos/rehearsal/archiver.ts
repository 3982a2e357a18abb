/** `keelsonctl archive run` with an encrypted archive in a directory. */
import assert from 'node:assert/strict'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import type { KeelsonProcess } from '../../support/keelson-process.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import type { Site } from './site.ts'

const archiveOf = ({ directory }: Site): string => join(directory, 'archive')
const identityOf = ({ directory }: Site): string => join(directory, 'archive.key')

export class Archiver {
  readonly process: KeelsonProcess
  readonly #site: Site
  readonly #metricsEndpoint: string

  private constructor(site: Site, started: KeelsonProcess, metricsEndpoint: string) {
    this.#site = site
    this.process = started
    this.#metricsEndpoint = metricsEndpoint
  }

  static async start(site: Site): Promise<Archiver> {
    const identity = await generateIdentity()
    await writeFile(identityOf(site), identity)
    await mkdir(archiveOf(site))
    const started = site.processes.startService('the archiver', [
      ...['archive', 'run', `--endpoints=${site.urls.join()}`, ...site.credentials.flags('archiver')],
      ...[`--to=file:${archiveOf(site)}`, `--recipient=${await identityToRecipient(identity)}`],
      ...['--every=1s', '--listen-metrics=127.0.0.1:0'],
    ])
    const { port } = await started.waitForLine(({ msg }) => msg === 'serving metrics')
    return new Archiver(site, started, `127.0.0.1:${port}`)
  }

  /** The rehearsal compacts only what has been archived, so the archive must have no gap. */
  async waitFor(revision: number): Promise<void> {
    const samples = await this.#site.scope.until(`the archive reaches revision ${revision}`, async () => {
      const scraped = parseMetricSamples(await scrape(this.#metricsEndpoint))
      return (scraped.get('keelson_archive_revision') ?? 0) >= revision && scraped
    })
    assert.ok(samples.get('keelson_archive_gaps_total') === 0, 'the archive has a gap')
  }

  /** Writes the state at `revision` to a snapshot file. */
  async restore(revision: number, path: string): Promise<void> {
    await this.#restore(path, `--to-revision=${revision}`)
  }

  /** Restores a prefix of the running cluster. */
  async revert(prefix: string, revision: number): Promise<void> {
    const site = this.#site
    await site.processes.keelsonctl(
      ...['archive', 'revert', `file:${archiveOf(site)}`, prefix, `--to-revision=${revision}`],
      ...[`--identity=${identityOf(site)}`, `--endpoints=${site.urls.join()}`, ...site.credentials.flags('root')],
      ...['--dial-timeout=60s', '--command-timeout=60s'],
    )
  }

  /** Returns the revision that a restore chooses for the time, or undefined if the archive reports an outage then. */
  async restoreTime(time: Date): Promise<number | undefined> {
    const path = join(this.#site.directory, 'by-time.snap')
    try {
      return await this.#restore(path, `--to-time=${time.toISOString()}`)
    } catch (error) {
      if (String(error).includes('the archiver was disconnected or behind')) return undefined
      throw error
    } finally {
      await rm(path, { force: true })
    }
  }

  async #restore(path: string, point: string): Promise<number> {
    const site = this.#site
    const flags = [point, `--identity=${identityOf(site)}`, '--write-out=json']
    const output = await site.processes.keelsonctl('archive', 'restore', `file:${archiveOf(site)}`, path, ...flags)
    return JSON.parse(output).revision
  }
}
