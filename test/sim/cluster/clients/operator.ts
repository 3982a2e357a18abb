/** Faults that model operator actions at arbitrary times. Each action may be rejected or get no response. */
import { DowngradeAction } from '../../../../src/generated/etcdserverpb/maintenance.ts'
import { EtcdDatabase } from '../../../../src/state/etcd-database/database.ts'
import { SimulatedDisk } from '../../../support/simulated/disk.ts'
import type { Fault, FaultContext } from '../faults.ts'
import { peerOf } from '../machine.ts'
import { CallFailed, Client, catchCallFailed, cluster, kv, maintenance } from './client.ts'

const machinesMax = 6
const restoresMax = 2

export const operations = {
  moveLeader: operation(async (client, { world, random, target, note }) => {
    const next = random.pick(world.machines)
    note(`the operator transfers leadership to ${next.name}`)
    await client.call(maintenance.moveLeader, { targetId: next.member?.memberId ?? 0n }, { at: world.leader ?? target })
  }),
  compact: operation(async (client, { world, random, note }) => {
    const revision = Math.max(1, world.revision - random.pick([0, 1, 10]))
    note(`compaction at revision ${revision}`)
    await client.call(kv.compact, { revision, physical: random.chance(0.5) })
  }),
  defragment: operation(async (client, { target, note }) => {
    note(`${target.name} is defragmented`)
    await client.call(maintenance.defragment, {}, { at: target })
  }),
  downgrade: operation(async (client, { world, forMs, note }) => {
    note(`a downgrade is enabled, and canceled ${forMs} ms later`)
    await client.call(maintenance.downgrade, { action: DowngradeAction.ENABLE, version: '3.6' })
    const keptMs = Math.floor(forMs / 8)
    await world.outside.sleep(keptMs)
    // A leader of 0.8 would also lower the protocol level.
    world.leader?.member?.consensus.propose({ case: 'clusterVersionSet', value: { ver: '3.6.0' } }, () => undefined)
    await world.outside.sleep(forMs - keptMs)
    await client.call(maintenance.downgrade, { action: DowngradeAction.CANCEL })
  }),
  restore: operation(restore),
  join: operation(join),
  addVoter: operation(addVoter),
  removeMember: operation(remove),
  replaceMember: operation(async (client, strike) => {
    await remove(client, strike)
    await join(client, strike)
  }),
} satisfies Record<string, Fault>

function operation(work: (client: Client, strike: FaultContext) => Promise<void>): Fault {
  return async (strike) => {
    const outcome = await catchCallFailed(work(new Client(strike.world, 'operator', strike.random), strike))
    if (outcome instanceof CallFailed) strike.note(`the operator hears: ${outcome.message}`)
  }
}

async function restore(client: Client, { world, random, target, note }: FaultContext): Promise<void> {
  note(`a backup is taken from ${target.name}`)
  const pieces: Buffer[] = []
  await client.stream(maintenance.snapshot, {}, { at: target }, ({ blob }) => {
    pieces.push(blob)
    return 'more'
  })
  // The last chunk is the digest.
  const file = Buffer.concat(pieces.slice(0, -1))
  const disk = new SimulatedDisk(0)
  disk.poke('/backup', file)
  const backup = (): Promise<EtcdDatabase> => EtcdDatabase.open(disk.start(), '/backup', { bytes: file.length })
  const revision = await (await backup()).revision()
  if (world.successor !== undefined || world.generation >= restoresMax) return
  const { machines } = world.restore({ backup, revision })
  note(`${machines.map(({ name }) => name).join(', ')}: a new cluster, restored at revision ${revision}`)
  world.runLog.count('restores')
  for (const machine of machines) if (random.chance(0.5)) machine.crashAtFileCall('power', random.between(1, 60))
}

async function join(client: Client, { world, note }: FaultContext): Promise<void> {
  if (world.inService.length >= machinesMax) return
  const urls = (): string[] => world.inService.flatMap(({ peerUrls }) => peerUrls)
  const config = { initialClusterState: 'existing' as const, join: urls() }
  const machine = world.addMachine({ config })
  note(`${machine.name} starts with --join`)
  // If all members named in `--join` have been removed, the operator corrects the flag.
  const looking = world.outside.every(500, () => {
    const named = world.inService.filter(({ peerUrls }) => config.join.includes(peerUrls[0] ?? ''))
    if (machine.hasOpened || machine.retired) looking.cancel()
    else if (!named.some((each) => world.isVoter(each)) && world.inService.some((each) => world.isVoter(each))) {
      config.join = urls()
      machine.crash('kill', 'to get another --join')
    }
  })
  // Simulated members have neither peer certificates nor a secret.
  if (world.newestMember?.auth.enabled)
    await client.call(cluster.memberAdd, { peerUrls: [...machine.peerUrls], isLearner: true })
}

async function addVoter(client: Client, { world, note }: FaultContext): Promise<void> {
  if (world.inService.length >= machinesMax) return
  const self = peerOf(world.nextNumber)
  note(`${self.name} is added as a voter`)
  world.addMachine({
    config: {
      initialClusterState: 'existing',
      // The operator keeps the flag up to date until the start succeeds.
      get initialCluster() {
        const listed = world.newestMember?.cluster.members().flatMap(({ peerUrls }) => peerUrls) ?? []
        return world.machines.filter(
          ({ name, peerUrls }) => name === self.name || peerUrls.some((url) => listed.includes(url)),
        )
      },
    },
  })
  await client.call(cluster.memberAdd, { peerUrls: [...self.peerUrls] })
}

async function remove(client: Client, { random, target, note }: FaultContext): Promise<void> {
  const { members } = await client.call(cluster.memberList, { linearizable: true })
  const leaving = members.find(({ peerUrls }) => peerUrls[0] === target.peerUrls[0])
  if (leaving === undefined || members.filter(({ isLearner }) => !isLearner).length < 2) return
  note(`${target.name} is removed`)
  await client.call(cluster.memberRemove, { id: leaving.id })
  if (random.chance(0.5)) target.scrap()
}
