/** The exit codes, messages and waits of a start's questions to its peers. Member 1 of cluster 9 starts, and its peers are HTTP servers. */
import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { serve } from '../../../../test/support/peer/serve.ts'
import { Timeline } from '../../../../test/support/starts/timeline.ts'
import { Member, MemberListRequest, MemberListResponse } from '../../../generated/etcdserverpb/cluster.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { resolver } from '../../../platform/io/dns/lookup.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { Membership } from '../../../state/cluster/membership.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import {
  checkClusterIsDown,
  checkSameCluster,
  isDeliberateCopy,
  verifyMemberIsNew,
  warnOfIgnoredJoin,
} from './survey.ts'

const ownUrl = 'http://10.0.0.1:2380'

interface List {
  readonly clusterId?: bigint
  /** How the list shows member 1. */
  readonly self?: 'new' | 'served' | 'missing'
  /** True if another member has served clients. */
  readonly isEstablished?: boolean
  readonly delayMs?: number
}

/** `older` does not know the call, and `noQuorum` rejects it. */
type Reply = List | 'down' | 'hangs' | 'older' | 'noQuorum'
type Peer = Reply | ((request: { readonly linearizable: boolean; readonly nowMs: number }) => Reply)

const agrees: List = {}
const foreign: List = { clusterId: 8n }
const from =
  (startMs: number, reply: Reply, before: Reply = 'down'): Peer =>
  ({ nowMs }) =>
    nowMs < startMs ? before : reply
const withQuorum =
  (local: Reply, confirmed: Reply): Peer =>
  ({ linearizable }) =>
    linearizable ? confirmed : local

function encodeList({ clusterId = 9n, self = 'new', isEstablished = false }: List): Buffer {
  const own = { id: 1n, peerUrls: [ownUrl], clientUrls: self === 'served' ? ['http://m1'] : [] }
  const other = { id: 2n, clientUrls: isEstablished ? ['http://m2'] : [] }
  return MemberListResponse.encode({ header: { clusterId }, members: self === 'missing' ? [other] : [own, other] })
}

/** Every timeout of a request is at least this long, and every other timer is shorter. */
const timeoutMsMin = 2_000

/** Serves `peers`, runs the step against them, and returns its timeline, in which their URLs are m2, m3 and so on. */
async function play(t: TestContext, peers: readonly Peer[], step: (scene: Scene) => Promise<void>): Promise<string[]> {
  const timeline = new Timeline()
  const { logger, signal } = timeline
  // Time advances only while each open request is held by its peer.
  let open = 0
  let held = 0
  const clock: Clock = {
    monotonicMs: () => timeline.clock.monotonicMs(),
    wallMs: () => timeline.clock.wallMs(),
    every: (ms, run) => timeline.clock.every(ms, run),
    setTimer: (ms, run) => {
      if (ms < timeoutMsMin) return timeline.clock.setTimer(ms, run)
      open++
      const timer = timeline.clock.setTimer(ms, () => {
        held--
        run()
      })
      return {
        cancel: () => {
          open--
          timer.cancel()
        },
      }
    },
  }
  const servePeer = (peer: Peer): Promise<string> =>
    serve(t, async (request, response) => {
      const { linearizable } = MemberListRequest.decode(await buffer(request))
      const reply = typeof peer === 'function' ? peer({ linearizable, nowMs: clock.monotonicMs() }) : peer
      if (reply === 'down') response.destroy()
      else if (reply === 'hangs') held++
      else if (typeof reply === 'string') response.writeHead(reply === 'older' ? 404 : 503).end()
      else if (reply.delayMs === undefined) response.end(encodeList(reply))
      else {
        held++
        timeline.clock.setTimer(reply.delayMs, () => {
          held--
          response.end(encodeList(reply))
        })
      }
    })
  const urls = await Promise.all(peers.map(servePeer))
  const outcome = step({ clusterId: 9n, memberId: 1n, clock, tls: undefined, logger, signal, urls })
  const lines = await timeline.run(
    outcome.then(() => 'proceeds'),
    { isIdle: () => open === held, limitMs: 7_000 },
  )
  return lines.map((line) => line.replace(/http:\/\/127\.0\.0\.1:\d+/g, (url) => `m${urls.indexOf(url) + 2}`))
}

interface Scene extends Pick<Timeline, 'logger' | 'signal'> {
  readonly clusterId: bigint
  readonly memberId: bigint
  readonly clock: Clock
  readonly tls: undefined
  readonly urls: readonly string[]
}

const membersAt = (urls: readonly string[]): Member[] =>
  [ownUrl, ...urls].map((url, i) => Member.create({ id: BigInt(i + 1), peerUrls: [url] }))

function membershipAt(urls: readonly string[]): Membership {
  const membership = new Membership(new RowCounter())
  membership.bootstrap(9n, membersAt(urls))
  return membership
}

type Case<Options = never> = readonly [
  situation: string,
  peers: readonly Peer[],
  timeline: readonly string[],
  options?: Options,
]

// --- A member with an empty log ---

const unchecked = 'debug: failed to check with a peer whether this member is new'
const unconfirmed = (answered: number, needed: number): string =>
  'info: waiting for peers to confirm that this member is new and has not lost its data ' +
  `{"local-member-id":"1","answered":${answered},"needed":${needed}}`
const dataLost =
  'exit 7: member 1 has already been bootstrapped, and its data is not here: check --data-dir, and mount its volume. If the data is lost, replace the member'
const established: List = { isEstablished: true }

// biome-ignore format: one row per case
const firstStarts: readonly Case[] = [
  ['it is the only voter', [], ['0 ms: proceeds']],
  ['its peers know it as new', [agrees, agrees], ['0 ms: proceeds']],
  ['a peer does not list it', [{ self: 'missing' }], ['0 ms: proceeds']],
  ['one of two peers is down', [agrees, 'down'], [`0 ms: ${unchecked}`, '0 ms: proceeds']],
  ['one of two peers hangs', [agrees, 'hangs'], [`2000 ms: ${unchecked}`, '2000 ms: proceeds']],
  ['a peer starts late', [from(250, agrees), 'down'], [`0 ms: ${unchecked}`, '300 ms: proceeds']],
  ['two of four peers respond, but never together', [from(100, 'down', agrees), from(200, agrees), 'down', 'down'], [`0 ms: ${unchecked}`, '200 ms: proceeds']],
  ['its peers are down', ['down', 'down'], [`0 ms: ${unchecked}`, `2900 ms: ${unconfirmed(0, 1)}`, 'still waits']],
  ['its peers hang', ['hangs', 'hangs'], [`2000 ms: ${unchecked}`, 'still waits']],
  ['its peers do not know the call', ['older', 'older'], [`0 ms: ${unchecked}`, `2900 ms: ${unconfirmed(0, 1)}`, 'still waits']],
  ['another cluster knows its ID', [{ ...foreign, self: 'served' }], [`0 ms: ${unchecked}`, `2900 ms: ${unconfirmed(0, 1)}`, 'still waits']],
  ['a peer knows its client URLs, and the other hangs', [{ self: 'served' }, 'hangs'], [`0 ms: ${dataLost}`]],
  ['only a slow peer knows its client URLs', [agrees, { self: 'served', delayMs: 1_500 }], [`1500 ms: ${dataLost}`]],
  ['one of three peers responds, and has never served', [agrees, 'down', 'down'], [`0 ms: ${unchecked}`, `2900 ms: ${unconfirmed(1, 2)}`, 'still waits']],
  // Found by the member simulation: seed 4100720 at 79c9667.
  ['the last initial peer has a quorum', [established, 'down', 'down'], [`0 ms: ${unchecked}`, '0 ms: proceeds']],
  ['the last initial peer has no quorum', [withQuorum(established, 'noQuorum'), 'down', 'down'], [`0 ms: ${unchecked}`, `2900 ms: ${unconfirmed(1, 2)}`, 'still waits']],
  ['that quorum knows its client URLs', [withQuorum(established, { self: 'served' }), 'down', 'down'], [`0 ms: ${unchecked}`, `0 ms: ${dataLost}`]],
]
for (const [situation, peers, expected] of firstStarts) {
  test(`a member with an empty log asks whether it is new: ${situation}`, async (t) => {
    const timeline = await play(t, peers, (scene) =>
      verifyMemberIsNew({ ...scene, voters: membersAt(scene.urls), stopping: () => scene.signal.aborted }),
    )
    assert.deepEqual(timeline, expected)
  })
}

// --- The peers' cluster ---

const silent = 'debug: a peer is not responding yet'
const otherCluster = (url: string): string => `the member at ${url} belongs to cluster 8, this one to 9`
const checkFlags = 'check --data-dir, --initial-cluster and its token'
const awaitsReplacement = `warn: ${otherCluster('m2')}: waiting for that member to be replaced; if no replacement is planned, ${checkFlags}`

// biome-ignore format: one row per case
const clusters: readonly Case<'bootstrapping'>[] = [
  ['it has no peers', [], ['0 ms: proceeds']],
  ['one peer belongs to another cluster', [foreign, agrees], ['0 ms: proceeds']],
  ['only a slow peer belongs to its cluster', [foreign, { delayMs: 1_500 }], ['1500 ms: proceeds']],
  ['one peer hangs', [agrees, 'hangs'], [`2000 ms: ${silent}`, '2000 ms: proceeds']],
  ['a peer starts late', [from(1_500, agrees)], [`0 ms: ${silent}`, '2000 ms: proceeds']],
  ['its peers are down or do not know the call', ['down', 'older'], [`0 ms: ${silent}`, 'still waits']],
  ['a response has no cluster ID', [{ clusterId: 0n }], [`0 ms: ${silent}`, 'still waits']],
  ['all peers belong to another cluster', [foreign, foreign], [`0 ms: exit 3: ${otherCluster('m2')}: ${checkFlags}`]],
  ['the only peer that responds does', ['hangs', foreign], [`2000 ms: ${silent}`, `2000 ms: exit 3: ${otherCluster('m3')}: ${checkFlags}`]],
  ['it has just bootstrapped next to another cluster', [foreign], [`0 ms: ${awaitsReplacement}`, 'still waits'], 'bootstrapping'],
  ['that cluster is replaced', [from(2_500, agrees, foreign)], [`0 ms: ${awaitsReplacement}`, '3000 ms: proceeds'], 'bootstrapping'],
]
for (const [situation, peers, expected, bootstrapping] of clusters) {
  test(`a member asks for its peers' cluster: ${situation}`, async (t) => {
    const timeline = await play(t, peers, (scene) => {
      const others = (): readonly string[] => (scene.signal.aborted ? [] : scene.urls)
      return checkSameCluster({ ...scene, bootstrapping: bootstrapping !== undefined, others })
    })
    assert.deepEqual(timeline, expected)
  })
}

// --- --force-new-cluster ---

const lost = (url: string): string => `info: a former peer does not respond {"peer-url":"${url}"}`
const leaderless = (url: string): string => `info: a former peer has no quorum {"peer-url":"${url}"}`
const stillRuns = (url: string): string =>
  `exit 2: --force-new-cluster: the cluster still has a quorum at ${url}: start this member without the flag, or stop all other members first. ` +
  'To run a copy next to that cluster, give it --listen-peer-urls and --initial-advertise-peer-urls of its own, other than the default http://localhost:2380'
const removed =
  'exit 4: this member was removed, and its cluster still runs at m2: move its data aside and add it as a new member; ' +
  '--force-new-cluster needs all others stopped'
const unlisted =
  'exit 2: --force-new-cluster: the peer at m2 has no quorum and does not list this member, which was removed or added recently: ' +
  'keep this data directory, stop all other members, and use the flag on the one with the newest data'
const copied = 'warn: the original cluster is still running: this copy will have the same cluster ID {"peer-url":"m2"}'
const missing: List = { self: 'missing' }

// biome-ignore format: one row per case
const forcedStarts: readonly Case<'copy' | 'removed'>[] = [
  ['it has no peers', [], ['0 ms: proceeds']],
  ['its peers are down or do not know the call', ['down', 'older'], [`0 ms: ${lost('m2')}`, `0 ms: ${lost('m3')}`, '0 ms: proceeds']],
  ['its peers hang', ['hangs', 'hangs'], [`3000 ms: ${lost('m2')}`, `4000 ms: ${lost('m3')}`, '4000 ms: proceeds']],
  ['another cluster has taken the address', [foreign], [`0 ms: ${lost('m2')}`, '0 ms: proceeds']],
  ['its peer has no quorum', [withQuorum(agrees, 'noQuorum')], [`0 ms: ${leaderless('m2')}`, '0 ms: proceeds']],
  ['its peer waits for a quorum', [withQuorum(agrees, 'hangs')], [`3000 ms: ${leaderless('m2')}`, '3000 ms: proceeds']],
  ['its peers have a quorum', [agrees, agrees], [`0 ms: ${stillRuns('m2')}`]],
  ['the first peer hangs, and the second has a quorum', ['hangs', agrees], [`2000 ms: ${stillRuns('m3')}`]],
  ['a copy starts next to a quorum', [agrees], [`0 ms: ${copied}`, '0 ms: proceeds'], 'copy'],
  ['a copy starts next to a peer without a quorum', [withQuorum(agrees, 'noQuorum')], [`0 ms: ${leaderless('m2')}`, '0 ms: proceeds'], 'copy'],
  ['a peer without a quorum does not list it', [withQuorum(missing, 'noQuorum')], [`0 ms: ${leaderless('m2')}`, `0 ms: ${unlisted}`]],
  ['only a stale list lacks it', [withQuorum(missing, agrees)], [`0 ms: ${stillRuns('m2')}`]],
  ['a quorum does not list it', [withQuorum(agrees, missing)], [`0 ms: ${removed}`]],
  ['a quorum does not list the member of a copy', [missing], [`0 ms: ${removed}`], 'copy'],
  ['it knows of its removal, and a peer responds', [withQuorum(agrees, 'hangs')], [`0 ms: ${removed}`], 'removed'],
  ['it knows of its removal, and its peer is down', ['down'], [`0 ms: ${lost('m2')}`, '0 ms: proceeds'], 'removed'],
]
for (const [situation, peers, expected, kind] of forcedStarts) {
  test(`--force-new-cluster asks whether the cluster is down: ${situation}`, async (t) => {
    const own = [kind === 'copy' ? 'http://10.0.0.2:2380' : ownUrl]
    const config = { advertisePeerUrls: own, listenPeerUrls: own }
    const timeline = await play(t, peers, (scene) =>
      checkClusterIsDown({
        ...scene,
        config,
        membership: membershipAt(scene.urls),
        knowsOwnRemoval: kind === 'removed',
      }),
    )
    assert.deepEqual(timeline, expected)
  })
}

const anywhere = 'http://0.0.0.0:2380'

for (const [advertised, listened, isCopy] of [
  ['http://localhost:2380', anywhere, false],
  ['http://m1.test:2380', anywhere, false],
  ['https://M1.test:2380', anywhere, false],
  ['http://10.0.0.1:2380', anywhere, false],
  ['http://10.0.0.2:2380', 'http://10.0.0.1:2380', false],
  ['unix:///run/m1', anywhere, false],
  ['http://10.0.0.2:2380', anywhere, true],
  ['http://unknown.test:2380', anywhere, true],
  ['http://m1.test:12380', 'http://10.0.0.1:12380', true],
] as const) {
  test(`a process that advertises ${advertised} and listens on ${listened} is ${isCopy ? 'a copy' : 'the member'}`, async (t) => {
    t.mock.method(resolver, 'addressesToDial', async (host: string) => {
      if (host === 'unknown.test') throw new Error('no such host')
      return ['10.0.0.1']
    })
    const own = { advertisePeerUrls: [advertised], listenPeerUrls: [listened] }
    assert.equal(await isDeliberateCopy(own, ['http://m1.test:2380', 'unix:///run/m1'], silentLogger), isCopy)
  })
}

// --- --join on a later start ---

const storedUrl = 'http://10.0.0.2:2380'
const ignored = (join: string, stored = `"${ownUrl}","${storedUrl}"`): string =>
  'warn: ignoring --join, which leads to no other member of the cluster in the data directory ' +
  `{"join":[${join}],"stored-peer-urls":[${stored}],"data-dir":"/data","advice":"the flag applies only to a first start. ` +
  'To join another cluster, move this data directory aside, and start again. If the named members have left this cluster, update or remove the flag"}'

// biome-ignore format: one row per case
const joins: readonly Case<'alone' | 'managed' | 'joining' | 'stored' | 'own'>[] = [
  ['the flag is not set', [], ['0 ms: proceeds']],
  ['it names only this member', [], ['0 ms: proceeds'], 'own'],
  ['it also names a stored peer', ['hangs'], ['0 ms: proceeds'], 'stored'],
  ['the member is a pod', ['hangs'], ['0 ms: proceeds'], 'managed'],
  ['the member has not received its state yet', ['hangs'], ['0 ms: proceeds'], 'joining'],
  ['it is another name for a peer', [foreign, agrees], ['0 ms: proceeds']],
  ['it leads to a slow peer', [{ delayMs: 1_500 }], ['1500 ms: proceeds']],
  ['it leads to another cluster', [foreign], [`0 ms: ${ignored('"m2"')}`, '0 ms: proceeds']],
  ['its members are down or do not know the call', ['down', 'older'], [`0 ms: ${ignored('"m2","m3"')}`, '0 ms: proceeds']],
  ['its member hangs', ['hangs'], [`2000 ms: ${ignored('"m2"')}`, '2000 ms: proceeds']],
  ['the member is alone, so an equal cluster ID proves nothing', [agrees], [`0 ms: ${ignored('"m2"', `"${ownUrl}"`)}`, '0 ms: proceeds'], 'alone'],
]
for (const [situation, peers, expected, kind] of joins) {
  test(`a member with data asks where --join leads: ${situation}`, async (t) => {
    const timeline = await play(t, peers, (scene) => {
      const membership = membershipAt(kind === 'alone' ? [] : [storedUrl])
      const machine = { membership, appliedIndex: kind === 'joining' ? 0 : 5 }
      const join = [...scene.urls, ...(kind === 'stored' ? [storedUrl] : []), ...(kind === 'own' ? [ownUrl] : [])]
      const config = { join, advertisePeerUrls: [ownUrl], managed: kind === 'managed', dataDir: '/data' }
      return warnOfIgnoredJoin({ ...scene, machine }, { ...scene, config })
    })
    assert.deepEqual(timeline, expected)
  })
}
