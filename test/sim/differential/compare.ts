/** Runs one seed of a simulation on this tree and on the previous release. Each function throws at the first difference. */
import { Tiers } from '../../../src/server/regions/tiers/tiers.ts'
import type { RunStats } from '../raft/run-stats.ts'
import { Simulation } from '../raft/simulation.ts'
import { runSeed } from '../regions/run-seed.ts'
import { Difference, isSame } from './difference.ts'
import { createLockstepNode } from './lockstep.ts'
import type { PreviousRelease } from './previous-release.ts'

export function compareGroup(release: PreviousRelease, seed: number, steps: number): RunStats {
  const simulation = new Simulation({ seed, createNode: (...parts) => createLockstepNode(release, ...parts) })
  for (let i = 0; i < steps; i++) simulation.step()
  const { stats, checker } = simulation
  return { ...stats, steps, leaders: checker.terms, entriesCommitted: checker.commit }
}

/** Returns the number of packets, disk writes and commits that were compared. */
export function compareRegions(release: PreviousRelease, seed: number): number {
  const current = recordRegions(Tiers, seed)
  const previous = recordRegions(release.Tiers, seed)
  for (let i = 0; i < Math.max(current.length, previous.length); i++) {
    if (!isSame(current[i], previous[i])) throw new Difference(`output ${i}`, current[i], previous[i])
  }
  return current.length
}

function recordRegions(Implementation: typeof Tiers, seed: number): unknown[] {
  const outputs: unknown[] = []
  runSeed(seed, undefined, (settings, ports, log) => {
    const record = (...output: unknown[]): number => outputs.push([ports.nowMs(), settings.id, ...output])
    const { disk, committed } = ports
    return new Implementation(
      settings,
      {
        ...ports,
        // How often a core draws a timeout within one millisecond is not behavior.
        random: (n) => (Math.imul(seed + 31 * ports.nowMs() + 7919 * Number(settings.id), 0x9e3779b1) >>> 8) % n,
        send: (to, packet) => {
          record(to, packet)
          ports.send(to, packet)
        },
        disk: {
          write: (write, done) => {
            record(write)
            disk.write(write, done)
          },
          trim: (snapshot) => {
            record(snapshot)
            disk.trim(snapshot)
          },
        },
        committed: {
          ...committed,
          append: (entries) => {
            record(entries)
            committed.append(entries)
          },
        },
      },
      log,
    )
  })
  return outputs
}
