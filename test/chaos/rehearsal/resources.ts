/** Samples the memory, descriptors and disk use of processes, and fails if one of them keeps growing. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../../src/platform/io/files.ts'
import { findGrowthAcrossRestarts } from './judgments.ts'

const MiB = 2 ** 20
const resources = ['memoryMiB', 'descriptors', 'diskMiB'] as const
export type Usage = Readonly<Record<(typeof resources)[number], number>>

export interface Subject {
  readonly name: string
  readonly pid: number
  readonly dataDir?: string
}

export class ResourceLog {
  readonly #samples = new Map<string, { readonly pid: number; readonly usage: Usage }[]>()
  readonly #steps: Usage

  /** @param steps the rise that `findGrowth` tolerates from one quarter of the samples to the next */
  constructor(steps: Usage) {
    this.#steps = steps
  }

  sample(subjects: readonly Subject[]): void {
    for (const { name, pid, dataDir } of subjects) {
      const usage = {
        memoryMiB: Math.round(anonymousBytes(pid) / MiB),
        descriptors: readdirSync(`/proc/${pid}/fd`).length,
        diskMiB: dataDir === undefined ? 0 : Math.round(directoryBytes(dataDir) / MiB),
      }
      this.#samples.set(name, [...(this.#samples.get(name) ?? []), { pid, usage }])
    }
  }

  /** Describes each subject's last sample. */
  describe(): string[] {
    return [...this.#samples].map(([name, samples]) => `${name}: ${JSON.stringify(samples.at(-1)?.usage)}`)
  }

  assertNoGrowth(when: string): void {
    for (const [name, samples] of this.#samples) {
      for (const resource of resources) {
        const series = samples.map(({ pid, usage }) => ({ pid, value: usage[resource] }))
        const floors = findGrowthAcrossRestarts(series, this.#steps[resource])
        if (floors !== undefined) throw new Error(`${resource} of ${name} keeps growing ${when}: ${floors.join(', ')}`)
      }
    }
  }
}

function anonymousBytes(pid: number): number {
  return 1024 * Number(/^RssAnon:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
}

/** Files and directories may disappear while they are counted. */
function directoryBytes(path: string): number {
  try {
    const stats = statSync(path)
    if (!stats.isDirectory()) return stats.size
    return readdirSync(path).reduce((sum, name) => sum + directoryBytes(join(path, name)), 0)
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return 0
    throw error
  }
}
