/** Clients that reached a member through the Service keep working when that member can no longer serve. */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import type { V1Pod } from '@kubernetes/client-node'
import type { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import type { LoggedProcess } from '../../support/logged-process.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { run, shell, startShell, untilPasses } from '../kit/commands.ts'
import { addressOf, dropPackets, type Heal, hangDisk, prepareDiskFaults } from '../kit/pod-faults.ts'
import { connect, type Release, releaseTest, smallValues } from '../kit/release.ts'

interface Roles {
  readonly release: Release
  readonly sick: V1Pod
  readonly leader: V1Pod
  readonly others: V1Pod[]
}

interface Fault {
  readonly name: string
  readonly onLeader: boolean
  /** The member reaches no peer, so it cannot know that another serves. */
  readonly isolates?: true
  readonly start: (roles: Roles) => Promise<Heal>
}

// biome-ignore format: a table
const faults: readonly Fault[] = [
  { name: "the leader's disk hangs", onLeader: true, start: ({ release, sick }) => hangDisk(release, sick) },
  { name: "a follower's disk hangs", onLeader: false, start: ({ release, sick }) => hangDisk(release, sick) },
  { name: 'a follower is cut off from the leader', onLeader: false, start: ({ sick, leader }) => dropPackets([[sick], [leader]], [[leader], [sick]]) },
  { name: 'the leader is cut off from both peers', onLeader: true, isolates: true, start: ({ sick, others }) => dropPackets([[sick], others], [others, [sick]]) },
  { name: 'a follower only sends', onLeader: false, isolates: true, start: ({ sick, others }) => dropPackets([others, [sick]]) },
  { name: 'the leader only receives', onLeader: true, isolates: true, start: ({ sick, others }) => dropPackets([[sick], others]) },
]

const leaseSeconds = 30
const writeGapMs = 500

async function assignRoles(release: Release, onLeader: boolean): Promise<Roles> {
  const pods = await release.members()
  const metrics = await Promise.all(
    pods.map(async (pod) => (await fetch(`http://${addressOf(pod)}:2381/metrics`)).text()),
  )
  const leader = pods[metrics.findIndex((text) => /^etcd_server_is_leader 1$/m.test(text))] ?? assert.fail('no leader')
  const sick = pods.find((pod) => (pod === leader) === onLeader) ?? assert.fail('no follower')
  return { release, sick, leader, others: pods.filter((pod) => pod !== sick) }
}

/** True while kube-proxy sends new connections to the pod. */
async function isRouted(pod: V1Pod): Promise<boolean> {
  return (await run('iptables-save', '--table=nat')).includes(`-> ${addressOf(pod)}:2379"`)
}

/** Opens clients until the Service connects one to the pod. `open` resolves once its client is connected. */
function openOn<T extends AsyncDisposable>(pod: V1Pod, open: () => Promise<T>): Promise<T> {
  const list = `conntrack --dump --proto=tcp --state=ESTABLISHED --dport=2379 --reply-src=${addressOf(pod)}`
  const clientPorts = async (): Promise<string[]> => (await shell(list)).match(/sport=\d+ dport=2379/g) ?? []
  return eventually('the Service picks the pod', async () => {
    const before = await clientPorts()
    const client = await open()
    if ((await clientPorts()).some((port) => !before.includes(port))) return client
    await client[Symbol.asyncDispose]()
    return undefined
  })
}

/** Starts a command of the Go client, and waits for its first output. */
async function startEtcdctl(endpoint: string, command: string): Promise<LoggedProcess> {
  const etcdctl = startShell(`etcdctl --endpoints=${endpoint} --dial-timeout=30s ${command}`)
  await etcdctl.killOnFailure(eventually('etcdctl prints', () => etcdctl.stdout[0]))
  return etcdctl
}

async function openClient(endpoint: string): Promise<Client> {
  const client = connect(endpoint)
  await client.get('any')
  return client
}

async function assertUnnoticed(fault: Fault, roles: Roles, key: string): Promise<string> {
  const { release, sick, others } = roles
  const endpoint = await release.endpoint()
  await using direct = connect(`${others.map(addressOf)[0]}:2379`)
  await direct.put(key, '0')
  await using writer = await openOn(sick, () => openClient(endpoint))
  const openWatch = () => startEtcdctl(endpoint, `watch --rev=1 ${key}`)
  await using firstWatch = await openOn(sick, openWatch)
  const lease = await direct.leases.grant(leaseSeconds)
  await direct.put(`${key}/kept`, 'yes', { leaseId: lease.id })
  await using _renewals = await openOn(sick, () => startEtcdctl(endpoint, `lease keep-alive ${lease.id.toString(16)}`))

  // A hung disk affects a member only once the cluster has a write for it. These writes may fail before the detection.
  await using _load = new SteadyWrites({ writers: 1, gapMs: writeGapMs, write: () => direct.put('load', '') })
  const heal = await fault.start(roles)
  try {
    const startMs = performance.now()
    await untilPasses('the Service drops the pod', async () => assert.equal(await isRouted(sick), false))
    const droppedMs = performance.now() - startMs
    // etcdctl's watch requires a leader, so an isolated member cancels it. The client must reopen it, as an API server does.
    if (fault.isolates) await firstWatch.ended()
    await using reopened = fault.isolates ? await openWatch() : undefined
    const watch = reopened ?? firstWatch
    // This lease is not renewed. Once it has expired, the other one has survived only through renewals.
    await direct.put(`${key}/expiring`, '', { leaseId: (await direct.leases.grant(leaseSeconds)).id })
    const written = ['0']
    while ((await writer.get(`${key}/expiring`)) !== undefined) {
      const value = `${written.length}`
      if (written.length % 2 === 1) await writer.put(key, value)
      else
        await run(
          'etcdctl',
          `--endpoints=${endpoint}`,
          '--dial-timeout=30s',
          '--command-timeout=30s',
          'put',
          key,
          value,
        )
      written.push(value)
      await pause(writeGapMs)
    }
    assert.equal(await writer.get(`${key}/kept`), 'yes')
    await eventually('the watch has the last write', () => watch.stdout.at(-1) === written.at(-1) || undefined)
    assert.deepEqual(
      watch.stdout.filter((line) => /^\d+$/.test(line)),
      written,
    )
    return `the Service dropped the pod after ${Math.round(droppedMs)} ms, and ${written.length - 1} writes followed`
  } finally {
    await heal()
    await untilPasses('the pod is back in the Service', async () => assert.ok(await isRouted(sick)))
  }
}

releaseTest('once the Service drops a sick pod, no request, lease or event is lost', 'sick', async (release, t) => {
  await release.install(smallValues, 'autoCompaction.retention=1h', ...(await prepareDiskFaults(release)))
  for (const [index, fault] of faults.entries()) {
    const roles = await untilPasses('there is a leader', () => assignRoles(release, fault.onLeader))
    t.diagnostic(fault.name)
    t.diagnostic(await assertUnnoticed(fault, roles, `fault-${index}`))
  }
  await release.assertNoRestarts()
})
