/** Runs each row of the failure table in the multi-region reference, with the default timeouts, while the failure lasts. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { regionOf } from './global-log-model.ts'
import { type SimMember, tickMs } from './member.ts'
import { LastingFaults } from './progress.ts'
import { settled, threeByThree, together } from './settled.ts'

const defaultTicks = { localElectionTicks: 10, globalHeartbeatTicks: 3, globalElectionTicks: 50, stallTicks: 20 }
const defaultTickSeconds = 0.1
const seeds = [1, 2, 3]

interface Roles {
  readonly leader: SimMember
  /** The leader of a region that follows. */
  readonly regionLeader: SimMember
  readonly otherRegionLeader: SimMember
  /** Returns the other members of a member's region. */
  readonly neighbors: (member: SimMember) => SimMember[]
}

/** Each failure has one or more variants. */
const failures: Record<string, readonly ((faults: LastingFaults, roles: Roles) => void)[]> = {
  'A follower crashes, or its disk hangs': [
    (faults, { leader, neighbors }) => faults.crash(neighbors(leader).slice(1)),
    (faults, { leader, neighbors }) => faults.hang(neighbors(leader).slice(1)),
  ],
  'A region leader crashes': [
    (faults, { regionLeader }) => faults.crash([regionLeader]),
    (faults, { leader }) => faults.crash([leader]),
  ],
  "A region leader's disk hangs": [
    (faults, { regionLeader }) => faults.hang([regionLeader]),
    (faults, { leader }) => faults.hang([leader], 'local'),
    (faults, { leader }) => faults.hang([leader], 'state'),
  ],
  'A region leader loses its links to some or all other regions': [
    (faults, { regionLeader }) => faults.cutWideArea([regionLeader]),
    (faults, { regionLeader, leader }) => faults.cutWideArea([regionLeader], { region: regionOf(leader.id) }),
    (faults, { leader }) => faults.cutWideArea([leader]),
    (faults, { leader }) => faults.cutWideArea([leader], { direction: 'out' }),
    (faults, { leader }) => faults.cutWideArea([leader], { direction: 'in' }),
    (faults, { regionLeader, leader }) => faults.cutWideArea([leader], { region: regionOf(regionLeader.id) }),
  ],
  'A following region crashes or is cut off, or most of its disks hang': [
    (faults, { regionLeader, neighbors }) => faults.crash([regionLeader, ...neighbors(regionLeader)]),
    (faults, { regionLeader, neighbors }) => faults.cutWideArea([regionLeader, ...neighbors(regionLeader)]),
    (faults, { regionLeader, neighbors }) => faults.hang(neighbors(regionLeader)),
  ],
  "Most of the leading region's disks hang": [
    (faults, { leader, neighbors }) => faults.hang(neighbors(leader)),
    (faults, { leader, neighbors }) => faults.hang([leader, ...neighbors(leader).slice(1)]),
    (faults, { leader, neighbors }) => faults.hang([leader, ...neighbors(leader)]),
  ],
  'The leading region crashes or is cut off': [
    (faults, { leader, neighbors }) => faults.crash([leader, ...neighbors(leader)]),
    (faults, { leader, neighbors }) => faults.cutWideArea([leader, ...neighbors(leader)]),
  ],
  'The leading region crashes, and the leaders of both other regions lose their links': [
    (faults, { leader, regionLeader, otherRegionLeader, neighbors }) => {
      faults.crash([leader, ...neighbors(leader)])
      faults.cutWideArea([regionLeader, otherRegionLeader])
    },
  ],
}

function readTable(): string[][] {
  const page = readFileSync(new URL('../../../docs/guides/experimental.md', import.meta.url), 'utf8')
  const lines = (page.split('### Failures')[1]?.split('\n### ')[0] ?? '').split('\n')
  return lines
    .filter((line) => line.startsWith('| '))
    .slice(1)
    .map((line) => line.slice(2, -2).split(' | '))
}

const table = readTable()

test('every row of the failure table has a scenario', () => {
  assert.deepEqual(
    table.map(([failure]) => failure),
    Object.keys(failures),
  )
})

for (const [failure = '', regionsServing, leadingRegion, pause = ''] of table) {
  test(`${failure}: ${regionsServing} regions serve after at most ${pause}`, () => {
    for (const [variant, inject] of (failures[failure] ?? []).entries()) {
      const pausesSeconds = seeds.map((seed) => {
        const { world, ...roles } = settled(threeByThree, seed, { ...defaultTicks, snapshotCount: 1000 })
        const neighbors = (of: SimMember) => world.members.filter((member) => member !== of && together(member, of))
        const faults = new LastingFaults(world)
        const stopWrites = world.startWrites(5 * tickMs)
        inject(faults, { ...roles, neighbors })
        const members = faults.mustServe()
        const startMs = world.nowMs
        world.serve(members)
        const pauseSeconds = ((world.nowMs - startMs) / tickMs) * defaultTickSeconds
        const about = `variant ${variant}, seed ${seed}`
        assert.equal(`${new Set(members.map(({ id }) => regionOf(id))).size} of 3`, regionsServing, about)
        world.run(defaultTicks.globalElectionTicks * tickMs)
        const leader = world.leaders.find((each) => members.includes(each))
        assert.ok(leader !== undefined, `a healthy member leads: ${about}`)
        assert.equal(together(leader, roles.leader) ? 'Stays' : 'Changes', leadingRegion, about)
        stopWrites()
        world.drain()
        return pauseSeconds
      })
      const [, median = 0] = pausesSeconds.sort((a, b) => a - b)
      assert.ok(median <= Number.parseFloat(pause), `variant ${variant} paused for ${pausesSeconds.join(', ')} s`)
    }
  })
}
