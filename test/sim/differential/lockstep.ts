/** A Raft node that repeats each call on the previous release's core, and throws if the results differ. */
import { RawNode } from '../../../src/consensus/raft/raw-node.ts'
import type { RaftConfig } from '../../../src/consensus/raft/ready.ts'
import type { Snapshot } from '../../../src/consensus/raft/storage.ts'
import { TestNode } from '../../support/raft/test-node.ts'
import type { SimStorage } from '../raft/disk.ts'
import { Difference, isSame } from './difference.ts'
import type { PreviousRelease } from './previous-release.ts'

export function createLockstepNode(release: PreviousRelease, config: RaftConfig, disk: SimStorage): TestNode {
  // Random numbers and snapshots are inputs, so the second core gets those that the first one has drawn.
  let drawn: number | undefined
  const random = (n: number): number => (drawn ??= config.random(n))
  const snapshots: (Snapshot | undefined)[] = []
  const record = (): Snapshot | undefined => snapshots[snapshots.push(config.getSnapshot?.()) - 1]
  const replay = (): Snapshot | undefined => snapshots.shift()
  const current = new TestNode({ ...config, random, getSnapshot: record })
  const log = new release.Log(disk.contents())
  const previous = new release.RawNode({ ...config, log, random, getSnapshot: replay, logEvent: () => undefined })

  let ticks = 0
  const compare = (name: string, args: unknown[]): unknown => {
    drawn = undefined
    // The simulation compacts only the first core's log.
    if (config.log.firstIndex > log.firstIndex) log.dropThrough(config.log.firstIndex - 1)
    const result = Reflect.get(current, name).apply(current, args)
    // A method that only `TestNode` has works on either core.
    const expected = (Reflect.get(previous, name) ?? Reflect.get(TestNode.prototype, name)).apply(previous, args)
    if (!isSame(result, expected)) throw new Difference(`${name}() of member ${config.id}`, result, expected)
    // The status shows a difference in flow control before it leads to other messages.
    if (name === 'tick' && ++ticks % 8 === 0) compare('status', [])
    return result
  }
  const methods = [RawNode, TestNode]
    .flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype))
    .map((name) => [name, (...args: unknown[]) => compare(name, args)])
  return Object.fromEntries(methods)
}
