import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyAndFlush, newState, openStateMachine } from '../../../../test/support/fixtures/state-machine.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { openEngine } from '../../../storage/engine/open.ts'

test("grants that a leader recovered in its own term are applied before that term's empty entry", async (t) => {
  const engine = await openEngine({ kind: 'memory', directory: testDirectory(t), files: realFiles })
  await newState(engine)
  const opened: number[] = []
  const machine = await openStateMachine(engine, ({ type }) => {
    if (type === 'leaseGranted') opened.push(machine.lastEmptyEntryTerm)
  })
  const grant = (id: bigint): Buffer => Command.encode({ request: { case: 'leaseGrant', value: { id, ttl: 5 } } })
  const log = [grant(1n), grant(2n), Buffer.alloc(0), grant(3n)]
  await applyAndFlush(
    machine,
    log.map((data) => ({ type: 'normal', data })),
  )
  await machine.close()
  assert.deepEqual(opened, [0, 0, 1])
})

test('an event follows its own entry, and precedes the next entry and all responses of the batch', async (t) => {
  const engine = await openEngine({ kind: 'memory', directory: testDirectory(t), files: realFiles })
  await newState(engine)
  const seen: string[] = []
  const machine = await openStateMachine(engine, ({ type }) => {
    if (type !== 'flushed') seen.push(`${type} at ${machine.appliedIndex}`)
  })
  const grant = Command.encode({ request: { case: 'leaseGrant', value: { id: 1n, ttl: 5 } } })
  const revoke = Command.encode({ request: { case: 'leaseRevoke', value: { id: 1n } } })
  await applyAndFlush(
    machine,
    [grant, revoke].map((data) => ({ type: 'normal', data })),
    () => seen.push('response'),
  )
  await machine.close()
  assert.deepEqual(seen, ['leaseGranted at 2', 'leaseRevoked at 3', 'response', 'response'])
})
