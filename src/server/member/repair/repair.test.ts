/** Real members in this process. `test/e2e/repair.test.ts` damages real files, and the simulation adds crashes. */
import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { withDeadline } from '../../../../test/support/deadline.ts'
import { eventually, pollUntil } from '../../../../test/support/eventually.ts'
import { freePorts } from '../../../../test/support/free-port.ts'
import { openHost } from '../../../../test/support/host.ts'
import { keysOf, put, type Start } from '../../../../test/support/starts/member-on-disk.ts'
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import { errorTable } from '../../../base/errors.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { damageError } from '../../../storage/engine/damage.ts'
import type { Host } from '../host.ts'
import { repairsPerDayMax } from './status.ts'

const damage = damageError('/state', '000009.sst fails its checksum')

async function startMembers(names: readonly string[], shared: Start['config'] = {}) {
  const directory = await temporaryDirectory()
  const ports = await freePorts(names.length)
  const initialCluster = names.map((name, i) => ({ name, peerUrls: [`http://127.0.0.1:${ports[i]}`] }))
  const hosts = new Map<string, Host>()
  const leaving = new Set<string>()
  const host = (name: string): Host => defined(hosts.get(name), 'the member runs')
  const path = (name: string, file: string): string => join(directory.path, name, 'member', file)
  const start = async (name: string, { config, ...options }: Start = {}): Promise<void> => {
    const own = { name, dataDir: join(directory.path, name), initialCluster, unsafeNoFsync: true }
    const opening = openHost({
      ...options,
      config: { ...own, storageEngine: 'memory', ...shared, ...config },
      onRepairNeeded: () => leaving.add(name),
    })
    hosts.set(name, await withDeadline(`${name} opens`, opening))
    await host(name).start()
    await withDeadline(`${name} serves`, host(name).published)
  }
  const stop = async (name: string): Promise<void> => {
    await hosts.get(name)?.stop()
    hosts.delete(name)
  }
  await Promise.all(names.map((name) => start(name)))
  await put(host('a'), 'k', 'v')
  return {
    host,
    path,
    start,
    stop,
    leaving,
    report: (name: string) => host(name).member.machine.engine.damage.report(damage),
    loseState: (name: string) => stop(name).then(() => rm(path(name, 'state'), { recursive: true })),
    [Symbol.asyncDispose]: async () => {
      await Promise.all(names.map(stop))
      await directory[Symbol.asyncDispose]()
    },
  }
}

test('damaged members serve and send no snapshot until a healthy peer returns, which repairs them', async () => {
  await using members = await startMembers(['a', 'b', 'c'], { snapshotCount: 20, snapshotCatchupEntries: 1 })
  const { host, leaving } = members
  await members.stop('c')
  for (const name of ['a', 'b']) members.report(name)
  await eventually('a write succeeds', () => put(host('a'), 'later', 'v').then(() => true))
  // If these writes truncated the log, the healthy peer could neither catch up nor supply a repair.
  for (let i = 0; i < 45; i++) await put(host('a'), 'later', `${i}`)
  const snapshot = newMessage({ type: 'MsgSnap', to: host('b').memberId })
  await assert.rejects(
    host('a').member.sendState(snapshot, async () => assert.fail('sent')),
    damage,
  )
  assert.ok(host('a').maintenance.status().errors.includes(errorTable.StateDamaged.text))
  assert.deepEqual([host('a').repairStatus.phase, host('a').hasHealthierPeer, leaving.size], ['waiting', false, 0])

  await members.start('c')
  await pollUntil('both ask for a repair', () => leaving.size === 2, { intervalMs: 20 })
  await Promise.all([...leaving].map((name) => members.stop(name).then(() => members.start(name))))
  for (const name of leaving) {
    assert.deepEqual(host(name).repairStatus, { phase: 'healthy', damage: '', repairs: 1 })
    assert.deepEqual(await keysOf(host(name)), await keysOf(host('c')))
  }
})

test('without --auto-repair a member stays, is not ready, and remembers its damage across restarts', async () => {
  await using members = await startMembers(['a', 'b'], { autoRepair: false })
  members.report('a')
  await members.stop('a')
  await members.start('a')
  await pollUntil('a knows its healthy peer', () => members.host('a').hasHealthierPeer, { intervalMs: 20 })
  assert.deepEqual([members.host('a').repairStatus.obstacle, members.leaving.size], ['disabled', 0])

  await members.stop('a')
  for (const file of ['state/DAMAGED', 'repairs.json']) await writeFile(members.path('a', file), '{"torn')
  await members.start('a', { config: { autoRepair: true } })
  assert.equal(members.host('a').repairStatus.repairs, 1)
})

test('a member keeps serving until its disk has space for a second state', async () => {
  await using members = await startMembers(['a', 'b'])
  let freeBytes = 0
  await members.stop('a')
  await members.start('a', { files: { ...realFiles, freeBytes: async () => freeBytes } })
  members.report('a')
  await pollUntil('a knows its healthy peer', () => members.host('a').hasHealthierPeer, { intervalMs: 20 })
  assert.deepEqual([members.host('a').repairStatus.obstacle, members.leaving.size], ['noSpace', 0])
  freeBytes = 2 ** 30
  await pollUntil('a asks for a repair', () => members.leaving.has('a'), { intervalMs: 20 })
})

test('a state that belongs to another user is not damaged, and the error names the remedy', async () => {
  await using members = await startMembers(['a'], { storageEngine: 'rocksdb' })
  await members.stop('a')
  const denied = Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES' })
  const readFile: Files['readFile'] = (path) =>
    path.endsWith('CURRENT') ? Promise.reject(denied) : realFiles.readFile(path)
  await assert.rejects(members.start('a', { files: { ...realFiles, readFile } }), /permission denied.*chown -R/)
})

test('a member gives up after its daily repairs, and repairs itself again a day later', async () => {
  await using members = await startMembers(['a', 'b', 'c'])
  for (let i = 0; i < repairsPerDayMax; i++) {
    await members.loseState('a')
    await members.start('a')
  }
  await members.loseState('a')
  await assert.rejects(members.start('a'), { obstacle: 'tooFrequent', message: /there is no state/ })
  await members.start('a', { clock: { ...realClock, wallMs: () => realClock.wallMs() + 25 * 3_600_000 } })
  assert.deepEqual(await keysOf(members.host('a')), ['k=v@2'])
})

test('the only member keeps serving reads once damage halts it, and does not start without a state', async () => {
  await using members = await startMembers(['a'])
  members.host('a').member.consensus.onDiskFailure(damage)
  await assert.rejects(put(members.host('a'), 'k', 'w'), { reason: 'StateDamaged' })
  assert.deepEqual([await keysOf(members.host('a')), members.leaving.size], [['k=v@2'], 0])
  await members.loseState('a')
  await assert.rejects(members.start('a'), { obstacle: 'alone' })
})

test('a member that a read error has halted runs again without a repair, but only once its files are readable', async () => {
  await using members = await startMembers(['a', 'b'], { autoRepair: false })
  const error = Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' })
  members.host('a').member.consensus.onDiskFailure(damageError('/state', error.message))
  await members.stop('a')
  const open: Files['open'] = (path, how) =>
    path.endsWith('state.dump') ? Promise.reject(error) : realFiles.open(path, how)
  await assert.rejects(members.start('a', { files: { ...realFiles, open } }), { obstacle: 'disabled' })
  await members.start('a')
  assert.deepEqual(members.host('a').repairStatus, { phase: 'healthy', damage: '', repairs: 0 })
  assert.equal(await realFiles.stat(members.path('a', 'state/DAMAGED')), undefined)
})
