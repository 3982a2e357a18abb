/** No write depends on a file named `*.log`, also if the write is in no Raft log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startHosts, type TestHost } from '../../../test/support/host-cluster.ts'
import { cleanUpLogs } from '../../../test/support/log-cleanup.ts'
import { readApplied } from '../../storage/engine/applied.ts'
import { openRocksDb } from '../../storage/engine/rocksdb/rocksdb.ts'

async function readIndexWithoutLogs(member: TestHost, state: string): Promise<number> {
  await cleanUpLogs(member.path(state))
  await using engine = await openRocksDb(member.path(state))
  return (await readApplied(engine))?.index ?? 0
}

test('both the received state and the state that a repair keeps are complete without their logs', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { storageEngine: 'rocksdb' })
  const { b } = cluster
  const { appliedIndex } = b.host.member.machine
  const transfer = b.hold('transfer')
  const swap = b.hold('swap')
  b.findDamage()
  await transfer.reached()
  b.host.member.condition.report({ kind: 'hashCompared', differs: true })
  transfer.release()
  await swap.reached()
  assert.ok((await readIndexWithoutLogs(b, 'state.next')) >= appliedIndex)
  swap.release()
  await b.logs('repaired the state')
  assert.ok((await readIndexWithoutLogs(b, 'state.diverged.1')) >= appliedIndex)
})
