/** `keelsonctl replica`, `doctor` and the metrics during a move from a real etcd and back. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Client } from '../../../src/client/index.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { scrape } from '../../support/metrics-session.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const skip = etcdMissing() ?? false
const runAnywhere = isFullForm ? runKeelsonctl : runInProcess

const reserveUrl = async (): Promise<string> => `http://127.0.0.1:${(await freePorts(1))[0]}`
const startEtcd = (path: string, url: string) =>
  EtcdProcess.start(path, [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    '--initial-cluster-token=source',
  ])
const connect = (endpoint: string) =>
  new Client({ endpoints: endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })

function keelsonctlAt(endpoint: string, runWords = runAnywhere) {
  const run = (line: string) => runWords([`--endpoints=${endpoint}`, ...line.split(' ')])
  const expect = async (line: string, status: number, pattern: RegExp): Promise<string> => {
    const result = await run(line)
    assert.match(result.stdout + result.stderr, pattern, line)
    assert.equal(result.status, status, line)
    return result.stdout
  }
  const until = (line: string, status: number, pattern: RegExp) =>
    eventually(`${line} prints ${pattern}`, () => expect(line, status, pattern), 60_000)
  return { run, expect, until }
}

test('bad arguments are rejected before any request', async () => {
  const { expect } = keelsonctlAt(await reserveUrl())
  await expect('replica promote http://etcd:2379', 128, /accepts no arguments, got "http:\/\/etcd:2379"/)
  await expect('replica promote --timeout=0s', 128, /between 1ms and 1h, got 0s/)
  await expect('replica feed ,', 128, /needs the target's client URLs/)
  await expect('replica demote -w table', 4, /table not supported/)
})

test('the commands lead from etcd to Keelson and back', { skip }, async () => {
  await using data = await temporaryDirectory()
  const sourceUrl = await reserveUrl()
  await using source = await startEtcd(`${data.path}/source`, sourceUrl)
  await using atSource = connect(sourceUrl)
  await atSource.kv.put('moved', 'yes')
  await using replica = await KeelsonProcess.start({ dataDir: `${data.path}/replica`, args: [`--follow=${sourceUrl}`] })
  const { run, expect, until } = keelsonctlAt(replica.endpoint)
  await keelsonctlAt(source.endpoint).expect('replica status', 1, /no replica service: set --endpoints/)
  assert.doesNotMatch((await keelsonctlAt(source.endpoint).run('doctor')).stdout, /replica/)

  const watcher = connect(sourceUrl)
  await watcher.watch('moved', { startRevision: 1 })[Symbol.asyncIterator]().next()
  await until('replica status', 0, /^Phase: +following$.*^Source clients: 1 watch stream$.*move them/ms)
  assert.match(await scrape(replica.endpoint), /^keelson_replica_source_clients_count\{kind="watch_streams"\} 1$/m)
  await expect('replica promote', 1, /--ignore-clients/)
  watcher.close()
  await until('replica status --verify', 0, /^Hashes: +equal at revision 2 .*replica promote$/ms)
  assert.match((await run('doctor --hash')).stdout, /^ok +replica +the source has the same data at revision 2$/m)
  const { phase, endpoints, clients } = JSON.parse((await run('replica status -w json')).stdout)
  assert.deepEqual([phase, endpoints, clients.watch_streams], ['following', [sourceUrl], 0])

  await until('replica promote', 0, /^Promoted at revision 2\./)
  await until('replica status', 0, /fenced at revision 2\. Stop it/)
  await source.stop()
  await expect('replica forget', 0, /does not contact any other cluster/)
  await expect('replica status', 0, /neither follows nor feeds/)
  assert.doesNotMatch(await scrape(replica.endpoint), /^keelson_replica_/m)

  const targetUrl = await reserveUrl()
  await keelsonctlAt(replica.endpoint, runKeelsonctl).expect(`replica feed ${targetUrl}`, 0, /waiting for its target/)
  await expect(`snapshot save ${data.path}/base.db`, 0, /saved/)
  await promisify(execFile)(etcdutlProgram(), [
    'snapshot',
    'restore',
    '--initial-cluster-token=target',
    `${data.path}/base.db`,
    `--data-dir=${data.path}/target/etcd`,
  ])
  await expect('put moved back', 0, /OK/)
  await using _target = await startEtcd(`${data.path}/target`, targetUrl)
  await until('replica status', 0, /3 here, 3 at the target.*run: keelsonctl replica demote/s)
  await until('replica demote', 0, /^Demoted at revision 3\./)
  await using atTarget = connect(targetUrl)
  assert.equal(await atTarget.get('moved'), 'back')
})

test('a promotion without the source reports the loss, also when the source returns', {
  skip: fullFormOnly || skip,
}, async () => {
  await using data = await temporaryDirectory()
  const sourceUrl = await reserveUrl()
  await using source = await startEtcd(`${data.path}/source`, sourceUrl)
  await using replica = await KeelsonProcess.start({ dataDir: `${data.path}/replica`, args: [`--follow=${sourceUrl}`] })
  const { expect, until } = keelsonctlAt(replica.endpoint)
  await until('replica status', 0, /run: keelsonctl replica promote$/m)
  await expect(`snapshot save ${data.path}/linked.db`, 0, /^Snapshot saved at .*\nServer version .*\n$/)
  await source.stop()
  {
    // The source accepts a write at an address that the replica does not know.
    await using isolated = await startEtcd(`${data.path}/source`, await reserveUrl())
    await using client = connect(isolated.endpoint)
    await client.kv.put('lost', 'yes')
  }
  await until('replica status', 0, /^Last contact: .*^WARNING: revisions are not being copied/ms)
  await expect(`snapshot save ${data.path}/{time}.db --keep=1`, 0, /^Warning: this standby has lost its source/m)
  assert.match(await scrape(replica.endpoint), /^keelson_replica_remote_up_count\{remote="source"\} 0$/m)
  await expect('replica promote --source-lost', 0, /complete at \d{4}-.*Z\.\nLater writes to the source are lost/)
  await expect('replica forget', 1, /has not been fenced.*--force/)

  await using _returned = await startEtcd(`${data.path}/source`, sourceUrl)
  await until('replica status', 1, /CRITICAL: the former source has 1 revision after revision 1 /)
  await expect('doctor', 2, /^CRITICAL +replica/m)
  assert.match(await scrape(replica.endpoint), /^keelson_replica_lost_revisions_count\{.*\} 1$/m)
})
