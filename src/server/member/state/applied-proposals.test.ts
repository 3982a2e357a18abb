import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import * as fc from 'fast-check'
import {
  applyAndFlush,
  type Data,
  newState,
  openStateMachine,
} from '../../../../test/support/fixtures/state-machine.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { encodeVersion, ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { readApplied } from '../../../storage/engine/applied.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { buildCommandPrefix, writeSequence } from '../loop/command-prefix.ts'
import { AppliedProposals } from './applied-proposals.ts'

function put({
  origin = 1n,
  epoch = 10,
  sequence = 0,
  low = 0,
  ignoreValue = false,
} = {}): Data & { readonly term: number } {
  const request = Command.encode({ request: { case: 'put', value: { key: 'k', ignoreValue } } })
  const data = Buffer.concat([buildCommandPrefix(origin, epoch), request])
  writeSequence(data, sequence, low)
  return { type: 'normal', data, term: 1 }
}

function takesEffect(applied: AppliedProposals, entry: ReturnType<typeof put>): boolean {
  const admitted = applied.admits(entry)
  if (admitted) applied.record(entry.data)
  return admitted
}

function table(members = new Set([1n, 2n])): AppliedProposals {
  const applied = new AppliedProposals(undefined, (id) => members.has(id))
  applied.setIdsEnabled(true, 5)
  return applied
}

test('only the first copy of a proposal takes effect, unless its member abandoned it, in any order and across restarts', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(20), fc.nat(20), fc.boolean()), { size: 'medium' }), (steps) => {
      let applied = table()
      const seen = new Set<number>()
      let givenUpBelow = 0
      for (const [sequence, behind, restart] of steps) {
        const low = Math.max(0, sequence - behind)
        const isNew = sequence >= givenUpBelow && !seen.has(sequence)
        assert.equal(takesEffect(applied, put({ sequence, low })), isNew)
        seen.add(sequence)
        if (isNew) givenUpBelow = Math.max(givenUpBelow, low)
        if (restart) applied = new AppliedProposals(applied.encode(), () => true)
      }
    }),
  )
})

test('gaps left by lost proposals do not accumulate', () => {
  const applied = table()
  for (let low = 0; low < 2_000; low += 2) assert.ok(takesEffect(applied, put({ sequence: low + 1, low })))
  assert.ok(defined(applied.encode(), 'a record').length < 40)
})

test("a member's new epoch ends its previous epoch, but not another member's", () => {
  const applied = table()
  const log = [put(), put({ epoch: 12 }), put({ sequence: 1 }), put({ origin: 2n, epoch: 11 })]
  assert.deepEqual(
    log.map((entry) => takesEffect(applied, entry)),
    [true, true, false, true],
  )
})

test("a removed member's row is dropped, and its duplicates still have no effect", () => {
  const members = new Set([1n])
  const applied = table(members)
  assert.ok(takesEffect(applied, put()))
  members.clear()
  applied.dropRemovedMembers()
  assert.equal(takesEffect(applied, put()), false)
  assert.deepEqual(applied.encode(), table().encode())
})

function rules(count: number): Data {
  const value = { ver: encodeVersion('3.7.0', count) }
  return { type: 'normal', data: Command.encode({ request: { case: 'clusterVersionSet', value } }) }
}

async function stateWithIds(t: TestContext) {
  const options = { kind: 'rocksdb', directory: testDirectory(t), files: realFiles } as const
  const engine = await openEngine(options)
  await newState(engine)
  const machine = await openStateMachine(engine)
  await applyAndFlush(machine, [rules(ProtocolLevel.ProposalIds)])
  const run = { origin: defined(machine.membership.members()[0], 'a member').id, epoch: machine.appliedIndex }
  return { machine, run, reopen: async () => openStateMachine(await openEngine(options)) }
}

test('a duplicate is skipped after a restart, even with thousands of gaps', async (t) => {
  const { machine, run, reopen } = await stateWithIds(t)
  const log = Array.from({ length: 5_000 }, (_, i) => put({ ...run, sequence: 2 ** 47 - 2 * i }))
  await applyAndFlush(machine, log)
  await machine.close()
  const again = await reopen()
  await applyAndFlush(again, [...log.slice(-3), put(run)])
  assert.deepEqual([again.store.revision, again.appliedProposals.skipped], [5_002, 3])
  await again.close()
})

test('a downgrade clears the table, and earlier ids never become valid again', async (t) => {
  const { machine, run } = await stateWithIds(t)
  await applyAndFlush(machine, [put(run), rules(0), put({ ...run, sequence: 1 })])
  assert.equal((await readApplied(machine.engine))?.proposals, undefined)
  await applyAndFlush(machine, [rules(ProtocolLevel.ProposalIds), put(run), put({ ...run, sequence: 1 })])
  assert.equal(machine.store.revision, 2)
  await machine.close()
})

test('a command that waits for a value from the engine is not recorded until it is applied', async (t) => {
  const { machine, run, reopen } = await stateWithIds(t)
  await applyAndFlush(machine, [put(run)])
  await machine.close()
  const again = await reopen()
  const saved = (): unknown[] => [again.appliedIndex, again.appliedProposals.encode()]
  const before = saved()
  const command = put({ ...run, sequence: 1, ignoreValue: true })
  const applying = applyAndFlush(again, [command, command])
  assert.deepEqual(saved(), before)
  await applying
  assert.equal(again.store.revision, 3)
  await again.close()
})
