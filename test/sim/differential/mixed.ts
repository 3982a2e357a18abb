/** A group in which each member runs this tree's core or the previous release's, chosen again at each of its starts. */
import { RawNode } from '../../../src/consensus/raft/raw-node.ts'
import type { RaftConfig } from '../../../src/consensus/raft/ready.ts'
import { TestNode } from '../../support/raft/test-node.ts'
import { Random } from '../../support/random.ts'
import { defaultSteps } from '../raft/run-seed.ts'
import type { RunStats } from '../raft/run-stats.ts'
import { Simulation } from '../raft/simulation.ts'
import type { PreviousRelease } from './previous-release.ts'

/** Throws if the group violates an invariant of the Raft simulation, or does not recover. */
export function runMixedGroup(release: PreviousRelease, seed: number, steps = defaultSteps): RunStats {
  const random = new Random(seed + 1)
  const previousRate = random.pick([0.2, 0.5, 0.8])
  const simulation = new Simulation({
    seed,
    createNode: (config) => (random.chance(previousRate) ? createPreviousNode(release, config) : new TestNode(config)),
  })
  simulation.run(steps)
  return simulation.stats
}

function createPreviousNode(release: PreviousRelease, config: RaftConfig): TestNode {
  const node = new release.RawNode(config)
  const methods = [RawNode, TestNode]
    .flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype))
    .map((name) => [
      name,
      (...args: unknown[]) => (Reflect.get(node, name) ?? Reflect.get(TestNode.prototype, name)).apply(node, args),
    ])
  return Object.fromEntries(methods)
}
