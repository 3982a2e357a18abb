import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf, type SeenMember } from '../../../test/support/fixtures/cluster-view.ts'
import { ClientInfo, type ClientInfoInit } from '../../generated/keelson/clients.ts'
import { checks } from './checks.ts'
import type { ClientEvidence } from './evidence.ts'
import type { Finding } from './finding.ts'

const MiB = 1024 ** 2

function member(name: string, diskMs: number, busy = 0.1, syncs = 500): SeenMember {
  const metrics = `keelson_recent_wal_fsyncs_count ${syncs}
keelson_recent_wal_fsync_p99_seconds ${diskMs / 1000}
keelson_recent_event_loop_utilization_ratio ${busy}
`
  return { name, metrics }
}

const slowDisks = [member('a', 40), member('b', 35), member('c', 30)]
const fastDisks = [member('a', 2), member('b', 2), member('c', 2)]

function listOf(...clients: ClientInfoInit[]): ClientEvidence {
  return { clients: clients.map((client) => ClientInfo.create(client)), missingMembers: [], windowSeconds: 10 }
}

function lister(load: number, totalLoad: number): ClientInfoInit {
  const work = { requests: 40, bytes: 400 * MiB, keysScanned: 200_000 }
  const reads = { ...work, prefixes: [{ prefix: '/inventory/', ...work }], hotKey: { key: '/flag', requests: 20 } }
  return { id: 'user:nightly report', reads, memberLoads: [{ member: 'b', load, totalLoad }] }
}

function diagnose(members: readonly SeenMember[], clients: ClientEvidence | undefined): Finding[] {
  const evidence = { view: clusterOf(members), certificates: [], hashes: undefined, clients, nowMs: 0 }
  return checks.flatMap((check) => check(evidence)).filter(({ severity }) => severity !== 'ok')
}

test('a heavy client and its prefix are named before the disks', () => {
  const [first, ...disks] = diagnose(slowDisks, listOf(lister(400 * MiB, 420 * MiB)))
  assert.deepEqual(
    [first?.severity, first?.finding],
    [
      'warning',
      'user:nightly report causes 95 % of the load on b: it reads 40 MiB/s in 4.0 requests/s that scan 20000 keys/s, 100 % of that under /inventory/',
    ],
  )
  assert.match(first?.advice ?? '', /keelsonctl clients disconnect 'user:nightly report' --block 10m/)
  assert.deepEqual(
    disks.map(({ check, advice }) => [check, advice?.startsWith('first reduce the load of user:nightly report.')]),
    [false, true, false].map((isLoaded) => ['disk', isLoaded]),
  )
})

test('a hot key is named with its prefix, and unprintable bytes are escaped', () => {
  const work = { requests: 30_000, bytes: MiB }
  const writes = { ...work, prefixes: [{ prefix: '/locks/', ...work }], hotKey: { key: '/locks/\xff', ...work } }
  const memberLoads = [{ member: 'a', load: 60 * MiB, totalLoad: 60 * MiB }]
  const [first] = diagnose(slowDisks, listOf({ id: 'local', writes, memberLoads }))
  assert.match(first?.finding ?? '', /it writes .* under \/locks\/, and 100 % on the key \/locks\/\\xff$/)
})

test('a client is blamed only for most of the load of a busy member', () => {
  const heavy = lister(400 * MiB, 420 * MiB)
  const rows: [name: string, members: SeenMember[], clients: ClientEvidence, severities: string[]][] = [
    ['no client stands out', slowDisks, listOf(lister(200 * MiB, 420 * MiB)), []],
    ['the only client of slow disks is almost idle', slowDisks, listOf(lister(MiB, MiB)), []],
    ['healthy members serve a moderate load', fastDisks, listOf(lister(20 * MiB, 20 * MiB)), []],
    ['healthy members serve a heavy load', fastDisks, listOf(heavy), ['note']],
    [
      'a throttled member is saturated',
      [member('a', 2), member('b', 2, 0.95)],
      listOf(lister(2 * MiB, 2 * MiB)),
      ['warning'],
    ],
    ['the client has just been blocked', slowDisks, listOf({ ...heavy, blockedSeconds: 600 }), ['note']],
    [
      'a member lacks the block',
      slowDisks,
      listOf({ ...heavy, blockedSeconds: 600, notBlockedOn: ['b'] }),
      ['warning'],
    ],
    ['the user may not list the clients of slow members', slowDisks, { trouble: 'permission denied' }, ['note']],
    ['the user may not list the clients of healthy members', fastDisks, { trouble: 'permission denied' }, []],
  ]
  for (const [name, members, clients, severities] of rows) {
    const found = diagnose(members, clients).filter(({ check }) => check === 'load')
    assert.deepEqual(
      found.map(({ severity }) => severity),
      severities,
      name,
    )
  }
})

test('without the list of clients, the advice for a slow disk begins with them', () => {
  const disk = diagnose(slowDisks, undefined).find(({ check }) => check === 'disk')
  assert.match(disk?.advice ?? '', /^first look for a heavy client with keelsonctl clients/)
})

test('a list without the load of a slow member neither clears the clients nor blames its disk', () => {
  const missingMembers = [{ id: 1n, name: 'a', error: 'the call timed out' }]
  const rows: [clients: ClientEvidence, cause: RegExp][] = [
    [{ clients: [], missingMembers, windowSeconds: 10 }, /a has not listed its clients: the call timed out$/],
    [listOf({ id: 'local', load: 400 * MiB }), /before release 0\.10/],
  ]
  for (const [clients, cause] of rows) {
    const [note, disk] = diagnose(slowDisks, clients)
    assert.match(note?.finding ?? '', cause)
    assert.match(disk?.advice ?? '', /^first look for a heavy client with keelsonctl clients/)
  }
})

test('a slow leader is advised to move only to a healthy voter whose disk is known to be much faster', () => {
  const sick = 'keelson_member_sick_count{condition="slow",cause="link"} 1\n'
  const rows: [name: string, leaderMs: number, follower: SeenMember, id: string | undefined][] = [
    ['a fast follower', 40, member('c', 2), '3'],
    ['a follower that is slow too', 40, member('c', 15), undefined],
    ['a slow follower of a far slower leader', 200, member('c', 12), '3'],
    ['a follower just below the limit', 11, member('c', 9), undefined],
    ['a follower that has hardly synced', 40, member('c', 0, 0.1, 3), undefined],
    ['a saturated follower', 40, member('c', 2, 0.95), undefined],
    ['a follower with slow links', 40, { name: 'c', metrics: member('c', 2).metrics + sick }, undefined],
    ['a learner', 40, { ...member('c', 2), learner: true }, undefined],
    ['a follower without metrics', 40, { name: 'c' }, undefined],
  ]
  for (const [name, leaderMs, follower, id] of rows) {
    const findings = diagnose([member('a', leaderMs), member('b', 40), follower], listOf())
    assert.equal(/move-leader ?(\w*)/.exec(findings.map(({ advice }) => advice).join())?.[1], id, name)
  }
})
