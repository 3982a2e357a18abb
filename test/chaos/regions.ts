/**
 * `npm run chaos -- regions [MINUTES] [FLAG...]`: runs the load and checks of `npm run chaos` on three regions of three
 * members, 40 ms apart. It injects each loss once, and repeats the list until MINUTES have passed. The flags are passed
 * to the members, such as `--enable-fast-path`.
 */
import assert from 'node:assert/strict'
import { defined } from '../../src/base/assert.ts'
import type { ClusterMember, TestCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { enableCRaft, findRegionLeader, type Regions, splitIntoRegions } from '../support/regions.ts'
import { ChaosRun } from './run.ts'

type Members = readonly ClusterMember[]

function cut(cluster: TestCluster, victims: Members, others: Members): void {
  for (const victim of victims) {
    for (const other of others) {
      cluster.cut(victim, other)
      cluster.cut(other, victim)
    }
  }
}

/** The ways to lose members. `remote` holds the members outside the victims' region. */
const inject = {
  killed: (_cluster, victims) => Promise.all(victims.map((member) => member.kill())),
  'cut off from the other regions': (cluster, victims, remote) => cut(cluster, victims, remote),
  'with hung disks': (_cluster, victims) =>
    Promise.all(victims.map(({ running }) => running.tell({ diskHangs: true }))),
} satisfies Record<string, (cluster: TestCluster, victims: Members, remote: Members) => unknown>

interface Loss {
  readonly what: string
  readonly victims: (regions: { leading: Members; following: Members }) => Members | Promise<Members>
  readonly how: keyof typeof inject
  readonly elects: boolean
}

const regionLeader: Loss['victims'] = async ({ following }) => [await findRegionLeader(following)]
const leader: Loss['victims'] = async ({ leading }) => [await findRegionLeader(leading)]
const leadingRegion: Loss['victims'] = ({ leading }) => leading

const losses: readonly Loss[] = [
  { what: 'a region leader', victims: regionLeader, how: 'killed', elects: false },
  { what: 'a region leader', victims: regionLeader, how: 'cut off from the other regions', elects: false },
  { what: 'the leader', victims: leader, how: 'killed', elects: true },
  { what: 'the leader', victims: leader, how: 'cut off from the other regions', elects: true },
  { what: 'the leader', victims: leader, how: 'with hung disks', elects: true },
  {
    what: "the leader's neighbors",
    victims: async ({ leading }) => {
      const own = await findRegionLeader(leading)
      return leading.filter((member) => member !== own)
    },
    how: 'with hung disks',
    elects: true,
  },
  { what: 'a region', victims: ({ following }) => following, how: 'killed', elects: false },
  { what: 'the leading region', victims: leadingRegion, how: 'killed', elects: true },
  { what: 'the leading region', victims: leadingRegion, how: 'cut off from the other regions', elects: true },
  { what: 'the leading region', victims: leadingRegion, how: 'with hung disks', elects: true },
]
/** More than the log retains in these runs, so that a member that was down needs a snapshot. */
const writesMeanwhile = 160

const log = (line: string): void => void process.stdout.write(`${line}\n`)

async function injectLoss({ cluster, journal }: ChaosRun, regions: Regions, loss: Loss): Promise<void> {
  const current = await cluster.leader()
  const [leading = [], following = []] = regions.toSorted(
    (a, b) => Number(b.includes(current)) - Number(a.includes(current)),
  )
  const victims = await loss.victims({ leading, following })
  const home = regions.find((region) => region.some((member) => victims.includes(member))) ?? []
  const remote = cluster.members.filter((member) => !home.includes(member))
  // A region that loses one member must keep serving, so the witness is then in that region.
  const witness = defined(
    victims.length === 1 ? home.find((member) => !victims.includes(member)) : remote[0],
    'a member is left',
  )
  const { raftTerm } = await witness.status()
  const beganMs = performance.now()
  await inject[loss.how](cluster, victims, remote)
  await eventually('a write', () => witness.client.put('probe', ''))
  const waitedMs = Math.round(performance.now() - beganMs)
  await journal.waitForWrites(writesMeanwhile)
  const elections = (await witness.status()).raftTerm - raftTerm
  log(`${loss.what} ${loss.how}: next write after ${waitedMs} ms, ${elections} global elections`)
  assert.equal(elections > 0, loss.elects)
  cluster.heal()
  await Promise.all(cluster.running.map(({ running }) => running.tell({ diskHangs: false })))
  await cluster.startAll()
  for (const member of cluster.members) await eventually('every member serves', () => member.client.put('probe', ''))
}

async function main(): Promise<void> {
  const flags = process.argv.slice(2)
  const minutes = /^\d+$/.test(flags[0] ?? '') ? Number(flags.shift()) : 0
  let regions: Regions = []
  await using run = await ChaosRun.start({
    seed: Date.now() % 2 ** 31,
    members: 9,
    log,
    prepare: (cluster) => {
      regions = splitIntoRegions(cluster)
      enableCRaft(regions)
      cluster.setLatency(40)
      for (const member of cluster.members) member.args = [...member.args, ...flags]
    },
  })
  const untilMs = performance.now() + minutes * 60_000
  do for (const loss of losses) await injectLoss(run, regions, loss)
  while (performance.now() < untilMs)
  const { calls, acknowledged, renewals } = await run.finish()
  log(`linearizable, nothing lost: ${calls} calls, ${acknowledged} writes, ${renewals} renewals`)
}

await main()
