/** Kills a process, or cuts its power, at every disk modification, and checks how the next start recovers. */

import type { Files } from '../../../src/platform/io/files.ts'
import { changingOperations, SimulatedDisk, type Stop } from '../../support/simulated/disk.ts'
import { dataDir } from '../../support/starts/member-on-disk.ts'

type Stops = 'both' | 'sampled' | 'power'

/** How the process stops at the crash point with this index. Full forms use `both`. `sampled` takes every third. */
const stopsAt: Record<Stops, (index: number) => readonly Stop[]> = {
  both: () => ['kill', 'power'],
  sampled: (index) => (index % 3 === 0 ? [index % 2 === 0 ? 'power' : 'kill'] : []),
  power: () => ['power'],
}

export interface CrashSweep {
  readonly stops: Stops
  /** Fault-free setup. */
  readonly before?: (disk: SimulatedDisk) => Promise<void>
  /** The operation to interrupt. It may return an open member, which is then stopped. */
  readonly cut: (files: Files) => Promise<{ stop(): Promise<void> } | undefined>
  readonly after: (disk: SimulatedDisk) => Promise<void>
}

/** @returns the number of crash points */
export async function sweepCrashPoints(sweep: CrashSweep): Promise<number> {
  const { stops, before = async () => undefined, cut, after } = sweep
  const moments: { readonly operation: number; readonly what: string }[] = []
  const begin = async (seed: number): Promise<SimulatedDisk> => {
    const disk = new SimulatedDisk(seed)
    await before(disk)
    return disk
  }
  {
    const disk = await begin(0)
    const beganAt = disk.operations
    disk.onOperation = (name, path) => {
      if (changingOperations.has(name)) moments.push({ operation: disk.operations - beganAt, what: `${name} ${path}` })
    }
    const left = await cut(disk.start())
    disk.onOperation = undefined
    await left?.stop()
  }
  for (const [seed, { operation, what }] of moments.entries()) {
    for (const how of stopsAt[stops](seed)) {
      const disk = await begin(seed)
      try {
        await endAt(disk, { operation: disk.operations + operation, how }, cut)
        await after(disk)
      } catch (cause) {
        throw new Error(`${how} at change ${seed + 1} of ${moments.length}, ${what}`, { cause })
      }
    }
  }
  return moments.length
}

async function endAt(
  disk: SimulatedDisk,
  stopAt: { readonly operation: number; readonly how: Stop },
  cut: CrashSweep['cut'],
): Promise<void> {
  disk.stopAt = stopAt
  let left: Awaited<ReturnType<CrashSweep['cut']>>
  try {
    left = await cut(disk.start())
  } catch (error) {
    // Ignore errors after the crash, since a dead process cannot report them.
    if (disk.stopAt !== undefined) throw error
  }
  if (left !== undefined) throw new Error('it went on')
  await forgetLocks(disk)
}

/** Removes the lock files, which name this still running test process. */
export async function forgetLocks(disk: SimulatedDisk): Promise<void> {
  const files = disk.start()
  for (const folder of [dataDir, `${dataDir}/member`, '/wal']) {
    const names = (await files.stat(folder)) === undefined ? [] : await files.list(folder)
    for (const name of names.filter((each) => each.startsWith('lock.'))) disk.drop(`${folder}/${name}`)
  }
}
