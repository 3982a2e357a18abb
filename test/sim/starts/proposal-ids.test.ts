/** Proposal ids across release changes and `--force-new-cluster`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '../../../src/base/assert.ts'
import type { Slot } from '../../../src/consensus/raft/entry.ts'
import { Command } from '../../../src/generated/keelson/raft.ts'
import type { Files } from '../../../src/platform/io/files.ts'
import { buildCommandPrefix, writeSequence } from '../../../src/server/member/loop/command-prefix.ts'
import { openStateStream, readStateStream } from '../../../src/server/member/transfer/state-stream.ts'
import { bootstrapMembers } from '../../../src/state/cluster/membership.ts'
import { encodeVersion, supportedLevel } from '../../../src/state/cluster/protocol-level.ts'
import { appliedKey, encodeApplied, readApplied } from '../../../src/storage/engine/applied.ts'
import { openEngine } from '../../../src/storage/engine/open.ts'
import { readLog } from '../../../src/storage/wal/reader.ts'
import { Wal } from '../../../src/storage/wal/wal.ts'
import { openStateMachine } from '../../support/fixtures/state-machine.ts'
import { isFullForm } from '../../support/full-form.ts'
import { SimulatedClock } from '../../support/simulated/clock.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { dataDir, keysOf, openMemberOnDisk, put, self } from '../../support/starts/member-on-disk.ts'
import { withDrainedMember } from './drained-member.ts'
import { sweepCrashPoints } from './sweep.ts'

const walDir = `${dataDir}/member/wal`
const initialCluster = [self, { name: 'b', peerUrls: ['http://10.0.0.2:2380'] }]
const alone = { config: { forceNewCluster: true } }

/**
 * Creates one of two members, whose log ends at index 2, term 2 with the entry that sets the protocol level to `rules`.
 */
async function memberOfTwo(files: Files, rules: number, slots: readonly Slot[] = []): Promise<void> {
  await (await openMemberOnDisk(files, { config: { initialCluster } })).stop()
  const { wal } = await Wal.open({ files, clock: new SimulatedClock(), directory: walDir })
  const data = Command.encode({ request: { case: 'clusterVersionSet', value: { ver: encodeVersion('3.7.0', rules) } } })
  const entries = [{ term: 2, index: 2, type: 'normal' as const, data }]
  await wal.append({ entries, slots, hardState: { term: 2, vote: 0n, commit: 2 }, mustSync: true })
  await wal.close()
}

/** A fast vote for a put proposed by the other member. */
function slot(term: number, index: number, key: string): Slot {
  const other = bootstrapMembers(initialCluster, 'test').members.find(({ name }) => name === 'b')
  const request = Command.encode({ request: { case: 'put', value: { key } } })
  const data = Buffer.concat([buildCommandPrefix(defined(other, 'a member').id, 2), request])
  writeSequence(data, index, 0)
  return { term, index, decided: false, data }
}

test('--force-new-cluster keeps the writes that its fast votes may have committed', async () => {
  const slots = [slot(2, 4, 'b'), slot(2, 3, 'a'), slot(1, 5, 'of an earlier term'), slot(2, 6, 'after a gap')]
  await sweepCrashPoints({
    stops: isFullForm ? 'both' : 'sampled',
    before: (disk) => memberOfTwo(disk.start(), supportedLevel, slots),
    cut: (files) => openMemberOnDisk(files, alone),
    after: async (disk) => assert.deepEqual(await withDrainedMember(disk.start(), alone, keysOf), ['a=@2', 'b=@3']),
  })
})

test('--force-new-cluster does not replace a log that is too new for this release', async () => {
  const files = new SimulatedDisk(1).start()
  await memberOfTwo(files, supportedLevel + 1)
  await assert.rejects(openMemberOnDisk(files, alone), { exitCode: 6 })
  assert.equal((await readLog(files, walDir)).entries.length, 1)
})

test('state whose proposal table an earlier release dropped is rejected, except with --force-new-cluster', async () => {
  const files = new SimulatedDisk(1).start()
  await withDrainedMember(files, {}, (host) => put(host, 'a', 'v'))
  const engine = await openEngine({ kind: 'memory', directory: `${dataDir}/member/state`, files })
  const applied = defined(await readApplied(engine), 'a state')
  await engine.write([{ key: appliedKey, value: encodeApplied({ ...applied, proposals: undefined }) }], { sync: true })
  await engine.sync()
  await engine.close()
  await assert.rejects(withDrainedMember(files, {}, keysOf), /an earlier release has rewritten/)
  assert.deepEqual(await withDrainedMember(files, alone, keysOf), ['a=v@2'])
})

test('a proposal table that release 0.1 stored only in the configuration is recovered', async () => {
  await withDrainedMember(new SimulatedDisk(1).start(), {}, async (host) => {
    await put(host, 'a', 'v')
    const { machine } = host.member
    await machine.drain()
    const { applied, rows } = await readStateStream((await openStateStream(machine.engine)).chunks)
    const engine = await openEngine({ kind: 'memory', directory: '/state', files: new SimulatedDisk(2).start() })
    for await (const chunk of rows) await engine.write(chunk)
    const fields = { ...JSON.parse(String(applied.confState)), proposals: applied.proposals?.toString('base64') }
    const stored = { ...applied, confState: Buffer.from(JSON.stringify(fields)), proposals: undefined }
    await engine.write([{ key: appliedKey, value: encodeApplied(stored) }])
    const upgraded = await openStateMachine(engine)
    assert.deepEqual(upgraded.appliedProposals.encode(), defined(applied.proposals, 'a table'))
    await upgraded.close()
  })
})

test('the command that disables proposal ids takes effect once', async () => {
  const applied: unknown[] = []
  await withDrainedMember(new SimulatedDisk(1).start(), { onApplied: (kind) => applied.push(kind) }, async (host) => {
    await put(host, 'a', 'v')
    const { consensus, machine } = host.member
    // Keeps the leader from raising the version again.
    machine.membership.setDowngrade('3.6.0')
    applied.length = 0
    await new Promise((resolve) => consensus.propose({ case: 'clusterVersionSet', value: { ver: '3.6.0' } }, resolve))
    await put(host, 'b', 'v')
    assert.deepEqual(applied, ['clusterVersionSet', 'put'])
  })
})
