import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RequestOpInit, SortOrder, SortTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import { ClientsService } from '../../../src/generated/keelson/clients.ts'
import { ExplorerService } from '../../../src/generated/keelson/explorer.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const put = (key: string): RequestOpInit => ({ request: { case: 'requestPut', value: { key } } })
const newest = { limit: 1, sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND }
const few = { key: 'k000', rangeEnd: 'k001' }
const all = { key: 'k', rangeEnd: 'l' }
const newestOfFew: RequestOpInit = { request: { case: 'requestRange', value: { ...few, ...newest } } }

test('a client is charged for the keys that its requests scan', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--max-txn-ops=10000'] })
  using client = new TestClient(server.endpoint)
  const fill = (length: number) =>
    client.call(methods.txn, { success: Array.from({ length }, (_, i) => put(`k${String(i).padStart(5, '0')}`)) })
  await fill(10_000)
  const rows: [name: string, direction: 'reads' | 'writes', keys: number, run: () => Promise<unknown>][] = [
    ['a short sorted range', 'reads', 100, () => client.call(methods.range, { ...few, ...newest })],
    ['a long range, measured and then read', 'reads', 20_000, () => client.call(methods.range, { ...all, ...newest })],
    ['a page', 'reads', 11, () => client.call(methods.range, { ...all, limit: 10 })],
    ['a read-only transaction', 'reads', 100, () => client.call(methods.txn, { success: [newestOfFew] })],
    ['a survey', 'reads', 10_000, () => client.call(ExplorerService.methods.weigh, { prefix: 'k' })],
    ['a range in a write', 'writes', 100, () => client.call(methods.txn, { success: [put('x'), newestOfFew] })],
    ['a range delete', 'writes', 100, () => fill(100).then(() => client.call(methods.deleteRange, few))],
  ]
  for (const [name, direction, keys, run] of rows) {
    const scanned = async (): Promise<number> =>
      (await client.call(ClientsService.methods.clientList, {})).clients[0]?.[direction]?.keysScanned ?? 0
    // On a slow machine, earlier scans may leave the window between the two counts.
    await eventually(`${name} is counted`, async () => {
      const before = await scanned()
      await run()
      assert.equal((await scanned()) - before, keys)
      return true
    })
  }
  await eventually('doctor and clients name the client and the prefix of a heavy scan', async () => {
    for (let i = 0; i < 20; i++) await client.call(methods.range, { ...all, ...newest })
    const ctl = async (command: string) => (await runKeelsonctl([`--endpoints=${server.endpoint}`, command])).stdout
    const [doctor, clients] = await Promise.all([ctl('doctor'), ctl('clients')])
    assert.match(doctor, /load +address:127\.0\.0\.1 causes \d+ % of the load on .* keys\/s, \d+ % of that under k$/m)
    assert.match(clients, /^ {2}reads: +k \(.*scanned\/s\)$/m)
    return true
  })
})
