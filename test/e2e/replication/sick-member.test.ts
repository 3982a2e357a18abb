/** Real clients and a sick member. `test/sim/cluster/sick` checks the timing, the leases, and more combinations. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Client } from '../../../src/client/index.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { etcdctl, etcdctlMissing, etcdctlStream } from '../../support/etcdctl.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'

interface Case {
  readonly role: 'leader' | 'follower'
  readonly inject: (cluster: TestCluster, sick: ClusterMember, leader: ClusterMember) => unknown
  readonly condition: 'stalled' | 'cutOff' | 'isolated' | 'slow'
  readonly args?: readonly string[]
  readonly hasOldPeers?: true
  readonly isShort?: true
}

const hangDisk: Case['inject'] = (_, sick) => sick.running.tell({ diskHangs: true })
const slowDisk: Case['inject'] = (_, sick) => sick.running.tell({ diskDelayMs: 900 })
const isolate: Case['inject'] = (cluster, sick) => cluster.isolate(sick)
const cutFromLeader: Case['inject'] = (cluster, sick, leader) => [cluster.cut(sick, leader), cluster.cut(leader, sick)]
const blockEgress: Case['inject'] = (cluster, sick) => cluster.members.map((peer) => cluster.cut(sick, peer))

// biome-ignore format: a table
const cases: Record<string, Case> = {
  "a leader's disk hangs":                               { role: 'leader',   inject: hangDisk,      condition: 'stalled', isShort: true },
  'a leader is cut from both peers':                     { role: 'leader',   inject: isolate,       condition: 'cutOff' },
  'a leader reaches neither port of its peers':          { role: 'leader',   inject: isolate,       condition: 'isolated', args: ['--advertise-client-urls=unix://unreachable:0'] },
  'a follower on grpc-js cannot connect to its peers':   { role: 'follower', inject: blockEgress,   condition: 'cutOff', args: ['--grpc-host=grpc-js'] },
  'a follower is cut from a leader of the last release': { role: 'follower', inject: cutFromLeader, condition: 'cutOff', hasOldPeers: true },
  "a follower's disk is slow":                           { role: 'follower', inject: slowDisk,      condition: 'slow' },
}

const faultInjector = fileURLToPath(new URL('../../support/preload/hardship.mjs', import.meta.url))
const credentials = { user: 'root', password: 'secret' }
const flags = ['--user=root:secret', '--dial-timeout=60s', '--command-timeout=60s']

for (const [name, { role, inject, condition, args = [], hasOldPeers, isShort }] of Object.entries(cases)) {
  const noRelease = hasOldPeers && previousProgram() === undefined && missingRelease(previousRelease.version)
  const skip = (!isShort && fullFormOnly) || etcdctlMissing() || noRelease || false

  test(`clients move to other members when ${name}`, { skip }, async (t) => {
    await using cluster = await startCluster({
      proxied: true,
      nodeArgs: ['--import', faultInjector],
      args: ['--bcrypt-cost=4', ...args],
      prepare: ({ members }) => {
        if (hasOldPeers) for (const member of members.slice(1)) member.program = previousProgram()
      },
    })
    const sick = cluster.member(0)
    const healthy = cluster.member(2)
    const leader = role === 'leader' ? sick : cluster.member(1)
    await succeed((await cluster.leader()).endpoint, ['move-leader', leader.idHex])
    await using direct = new Client({ endpoints: [healthy.endpoint], credentials, requestTimeoutMs: 60_000 })
    await direct.auth.addUser(credentials.user, credentials.password)
    await direct.auth.grantRole('root', 'root')
    await direct.auth.enable()

    // Each client has its connection to the member before the fault.
    const service = await TcpProxy.start({ host: '127.0.0.1', port: sick.clientPort })
    t.after(() => service.close())
    const front = `127.0.0.1:${service.port}`
    const mirror = (from: string, to: string, prefix: string) =>
      etcdctlStream(from, [
        ...flags,
        'make-mirror',
        '--dest-user=root:secret',
        '--prefix=key',
        `--dest-prefix=${prefix}`,
        to,
      ])
    const { id } = await direct.leases.grant(30)
    const renewals = etcdctlStream(front, [...flags, 'lease', 'keep-alive', id.toString(16)])
    const watchWithLeader = etcdctlStream(front, [...flags, 'watch', '--rev=1', 'key'])
    const commands = [mirror(healthy.endpoint, front, 'written'), mirror(front, healthy.endpoint, 'watched')]
    t.after(() => Promise.all([renewals, watchWithLeader, ...commands].map((command) => command.stop())))
    await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [`--endpoints=${front}`])
    await using own = new Client({ endpoints: [front], credentials, requestTimeoutMs: 60_000 })
    const agent = new Agent({ keepAlive: true })
    t.after(() => agent.destroy())
    const useClients = async (value: string, { watchesResume }: { watchesResume: boolean }): Promise<void> => {
      await Promise.all([own.put('key', value), succeed(proxy.endpoint, ['put', 'proxied', value])])
      for (const key of watchesResume ? ['written', 'watched'] : ['written'])
        await eventually(`the value is ${key}`, async () => (await direct.get(key)) === value || undefined)
      if (watchesResume) assert.deepEqual(await watchWithLeader.take(3), ['PUT', 'key', value])
      assert.match(String(await renewals.take(1)), /keepalived/)
    }
    await useClients('before', { watchesResume: true })
    assert.equal(await logInByGateway(front, agent), sick.id)

    await inject(cluster, sick, leader)
    await eventually(`the member is ${condition}`, async () => {
      await direct.put('traffic', '')
      const metrics = await (await fetch(`${sick.clientUrl}/metrics`)).text()
      return metrics.includes(`keelson_member_condition_info{condition="${condition}"}`) || undefined
    })
    const probes = await Promise.all(['livez', 'readyz', 'health'].map((path) => probe(sick, path)))
    assert.deepEqual(probes, [200, 503, condition === 'slow' ? 200 : 503])
    if (condition === 'slow') await succeed(sick.endpoint, ['put', 'k', 'v'])

    service.retarget({ host: '127.0.0.1', port: healthy.clientPort })
    const requests = [
      ['put', 'k', 'v'],
      ['get', 'k'],
      ['del', 'k'],
      ['auth', 'status'],
      ['lease', 'keep-alive', '--once', id.toString(16)],
    ]
    await Promise.all([
      useClients('after', { watchesResume: condition !== 'isolated' }),
      ...requests.map((command) => succeed(cluster.endpoints.join(), command)),
      eventually(
        'the gateway client moves',
        async () => (await logInByGateway(front, agent)) === healthy.id || undefined,
      ),
    ])

    if (condition === 'slow') return
    cluster.heal()
    await sick.running.tell({ diskHangs: false })
    await eventually('the member serves again', async () => (await probe(sick, 'health')) === 200 || undefined)
    await eventually('the watch has lost no event', async () => (await direct.get('watched')) === 'after' || undefined)
  })
}

for (const role of ['leader', 'follower']) {
  test(`an idle ${role} finds its hung disk before a client writes`, { skip: fullFormOnly }, async () => {
    await using cluster = await startCluster({ nodeArgs: ['--import', faultInjector] })
    await cluster.waitForClusterVersion()
    const sick = role === 'leader' ? await cluster.leader() : ((await cluster.followers())[0] ?? assert.fail())
    const { raftIndex } = await sick.status()
    await sick.running.tell({ diskHangs: true })
    await sick.running.waitForLine(({ msg }) => msg.includes('stalled: sending its clients'))
    const leader = await cluster.leader(cluster.members.filter((member) => member !== sick))
    const after = await leader.status()
    assert.ok(after.raftIndex > raftIndex)
    assert.equal(after.header?.revision, 1)
  })
}

async function succeed(endpoints: string, command: readonly string[]): Promise<void> {
  const { status, stderr } = await etcdctl(endpoints, [...flags, ...command])
  assert.equal(status, 0, `${command.join(' ')}: ${stderr}`)
}

async function probe({ clientUrl }: ClusterMember, path: string): Promise<number> {
  return (await fetch(`${clientUrl}/${path}`)).status
}

/** Returns the member that responded, or 0 after an error. */
async function logInByGateway(endpoint: string, agent: Agent): Promise<bigint> {
  const body = JSON.stringify({ name: credentials.user, password: credentials.password })
  const sent = request(`http://${endpoint}/v3/auth/authenticate`, { method: 'POST', agent }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return BigInt(JSON.parse((await response.toArray()).join('')).header?.member_id ?? 0)
}
