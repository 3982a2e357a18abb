/** A large revert has all old values before its first write, and resumes from its copy of them. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Client, op } from '../../../src/client/index.ts'
import { startCluster } from '../../support/cluster.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { startReplica } from '../../support/replica.ts'
import { withoutCopy } from '../../support/revert-stories.ts'
import { keelsonctlProgram, longTimeoutEnv, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { Terminal, terminalMissing } from '../../support/terminal.ts'
import { annLogin, enableTestAuth } from '../security/auth-setup.ts'

const full = { skip: fullFormOnly }
/** The keys of a mistake exceed one transaction. */
const args = ['--unsafe-no-fsync', '--max-request-bytes=8000', '--bcrypt-cost=4']
const keyCount = 40

/** Keys under `prefix` that were deleted, and the commands that revert that. */
async function makeMistake(t: TestContext, endpoint: string, prefix: string) {
  const client = new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
  t.after(() => client.close())
  const keys = Array.from({ length: keyCount }, (_, i) => `${prefix}${i + 10}`)
  await Promise.all(keys.map((key) => client.kv.put(key, key.padEnd(500))))
  const revision = (await client.kv.delete(prefix, { prefix: true })).header.revision - 1
  const state = { XDG_STATE_HOME: testDirectory(t) }
  const directory = join(state.XDG_STATE_HOME, 'keelson')
  const command = ['revert', prefix, `--to-revision=${revision}`, `--endpoints=${endpoint}`]
  const hold = async (words = command, env = state): Promise<LoggedProcess> => {
    await client.quotas.set(prefix, { writeBytesPerSecond: 1 })
    await client.kv.put(`${prefix}debt`, Buffer.alloc(7000))
    await client.kv.delete(`${prefix}debt`)
    const held = new LoggedProcess([process.execPath, keelsonctlProgram, ...words], {
      env: { ...minimalEnv, ...longTimeoutEnv, ...env },
    })
    t.after(() => held.kill())
    await held.waitForLine(() => held.transcript().includes('Waiting for a write rate'))
    return held
  }
  const release = () => client.quotas.remove(prefix)
  const compact = async () => client.kv.compact((await client.kv.put('elsewhere', '')).header.revision)
  return {
    client,
    revision,
    command,
    state,
    directory,
    release,
    compact,
    /** Starts the revert, and holds it at its first write until `release`. */
    hold,
    /** Kills the revert at its first write, and compacts its revision. */
    async interrupt(words = command): Promise<void> {
      await (await hold(words)).kill()
      await release()
      await compact()
    },
    run: (words = command) => runKeelsonctl(words, { env: state }),
    listCopies: () => (existsSync(directory) ? readdirSync(directory).map((name) => join(directory, name)) : []),
    async countRestored(): Promise<number> {
      const { kvs } = await client.kv.get(prefix, { prefix: true })
      return kvs.filter(({ key, value }) => String(value) === String(key).padEnd(500)).length
    },
  }
}

test('a large revert', async (t) => {
  await using server = await KeelsonProcess.start({ dataDir: testDirectory(t), args })

  await t.test('resumes from its private copy after a kill and a compaction, for the same prefix only', async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'killed/')
    await mistake.interrupt()
    const [copy = ''] = mistake.listCopies()
    assert.deepEqual([statSync(dirname(copy)).mode & 0o777, statSync(copy).mode & 0o777], [0o700, 0o600])
    assert.match((await mistake.run(mistake.command.with(1, 'killed/1'))).stderr, /has been compacted/)
    const { status, stderr } = await mistake.run()
    assert.ok(status === 0 && stderr.includes(copy), stderr)
    assert.deepEqual([await mistake.countRestored(), mistake.listCopies()], [keyCount, []])
  })

  await t.test('keeps its copy if a key changes concurrently, and does not overwrite that key', full, async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'raced/')
    const held = await mistake.hold()
    await mistake.compact()
    held.signal('SIGSTOP')
    await mistake.release()
    await mistake.client.kv.put('raced/20', 'newer')
    held.signal('SIGCONT')
    assert.equal((await held.ended()).code, 1)
    assert.match(held.transcript(), /raced\/20.* has changed in the meantime.*run the same command again/)
    assert.equal(String((await mistake.client.kv.get('raced/20')).kvs[0]?.value), 'newer')
    assert.equal((await mistake.run()).status, 0)
    assert.equal(await mistake.countRestored(), keyCount)
  })

  await t.test('without a directory, outlasts a compaction and a concurrent write', full, async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'memory/')
    const held = await mistake.hold(mistake.command, withoutCopy)
    await mistake.compact()
    held.signal('SIGSTOP')
    await mistake.release()
    await mistake.client.kv.put('memory/20', 'newer')
    held.signal('SIGCONT')
    assert.equal((await held.ended()).code, 1)
    assert.match(held.transcript(), /cannot keep a lasting copy.*memory\/20.* has changed/s)
    assert.equal(await mistake.countRestored(), keyCount - 1)
  })

  await t.test('leaves no file after a dry run or a stale digest', full, async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'dry/')
    const digest = (await mistake.run([...mistake.command, '--dry-run'])).stdout.trim().split(' ').at(-1)
    assert.match((await mistake.run([...mistake.command, '--digest=stale'])).stderr, /nothing was written/)
    assert.deepEqual([await mistake.countRestored(), mistake.listCopies()], [0, []])
    assert.equal((await mistake.run([...mistake.command, `--digest=${digest}`])).status, 0)
  })

  await t.test('writes nothing from a damaged or a truncated copy', full, async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'damaged/')
    await mistake.interrupt()
    const [copy = ''] = mistake.listCopies()
    await flipBit(copy, 9000)
    assert.match((await mistake.run()).stderr, /is damaged at offset/)
    await flipBit(copy, 9000)
    truncateSync(copy, statSync(copy).size - 8)
    assert.match((await mistake.run()).stderr, /is damaged at offset/)
    assert.deepEqual([await mistake.countRestored(), mistake.listCopies()], [0, [copy]])
  })

  await t.test('keeps the last copy of a value that it skips', full, async (t) => {
    await using client = new Client({ endpoints: server.endpoint })
    const { id } = await client.leases.grant(3600)
    await client.kv.put('skipped/leased', 'v', { leaseId: id })
    const mistake = await makeMistake(t, server.endpoint, 'skipped/')
    await client.leases.revoke(id)
    await mistake.interrupt()
    assert.match((await mistake.run()).stderr, /Kept .*\.keys/)
    assert.match((await mistake.run([...mistake.command, '--drop-ended-leases'])).stdout, /^1 changed/m)
    assert.deepEqual(mistake.listCopies(), [])
  })

  await t.test("does not use the copy of another proxy's namespace", full, async (t) => {
    const proxyOf = (namespace: string) =>
      KeelsonProcess.startProxy('grpc-proxy', [`--endpoints=${server.endpoint}`, `--namespace=${namespace}`])
    await using own = await proxyOf('a')
    await using twin = await proxyOf('a')
    await using other = await proxyOf('b')
    const mistake = await makeMistake(t, server.endpoint, 'a/app/')
    const through = (endpoint: string) => mistake.command.with(1, '/app/').with(3, `--endpoints=${endpoint}`)
    await mistake.interrupt(through(own.endpoint))
    for (const { endpoint } of [other, server])
      assert.match((await mistake.run(through(endpoint))).stderr, /has been compacted/)
    assert.equal((await mistake.run(through(twin.endpoint))).status, 0)
    assert.equal(await mistake.countRestored(), keyCount)
  })

  await t.test(
    'and an import show their progress on a terminal',
    { skip: fullFormOnly || terminalMissing() },
    async (t) => {
      const mistake = await makeMistake(t, server.endpoint, 'shown/')
      await (await mistake.hold()).kill()
      const file = join(testDirectory(t), 'keys.json')
      writeFileSync(file, '{"shown/new": "v"}')
      const start = (words: readonly string[]) =>
        new Terminal('env', [
          `XDG_STATE_HOME=${mistake.state.XDG_STATE_HOME}`,
          process.execPath,
          keelsonctlProgram,
          ...words,
        ])
      await using revert = start(mistake.command)
      await using load = start(['import', file, `--endpoints=${server.endpoint}`])
      await revert.until(/reverting +\[-+\] +0 % +0 keys of 40 keys/)
      await load.until(/importing +\[-+\]/)
    },
  )

  await t.test('needs no more than the permission on its prefix', full, async (t) => {
    const mistake = await makeMistake(t, server.endpoint, 'ann/')
    await enableTestAuth(server.endpoint)
    const { stdout, stderr } = await mistake.run([...mistake.command, `--user=${annLogin.user}:${annLogin.password}`])
    assert.match(stderr, /Copied the old values/)
    assert.match(stdout, /^40 changed/m)
  })
})

test('a copy is not used in another cluster with the same IDs, nor after a rollback of the disk', full, async (t) => {
  const dataDir = testDirectory(t)
  const earlier = testDirectory(t)
  const start = () => KeelsonProcess.start({ dataDir, args })
  await (await start()).stop()
  cpSync(dataDir, earlier, { recursive: true })
  await using original = await start()
  const mistake = await makeMistake(t, original.endpoint, '/app/')
  await mistake.interrupt()
  await original.stop()
  for (const isRollback of [true, false]) {
    rmSync(dataDir, { recursive: true })
    if (isRollback) cpSync(earlier, dataDir, { recursive: true })
    else mkdirSync(dataDir)
    await using server = await start()
    const again = await makeMistake(t, server.endpoint, '/app/')
    await again.compact()
    const { stderr } = await mistake.run(again.command)
    assert.equal(again.revision, mistake.revision)
    assert.match(stderr, isRollback ? /rolled back since.*has been compacted/s : /^Error: .*has been compacted/)
    assert.deepEqual([await again.countRestored(), mistake.listCopies().length], [0, 1])
  }
})

test("a standby reverts more keys than its source's --max-txn-ops", full, async (t) => {
  await using source = await startCluster({ members: 1, args: ['--max-txn-ops=16'] })
  await using replica = await startReplica(source.endpoints)
  const mistake = await makeMistake(t, replica.member(0).endpoint, '/app/')
  const digest = (await mistake.run([...mistake.command, '--dry-run'])).stdout.trim().split(' ').at(-1)
  const { status, stderr } = await mistake.run([...mistake.command, `--digest=${digest}`])
  assert.deepEqual([status, await mistake.countRestored()], [0, keyCount], stderr)
})

test(
  'thousands of interleaved creations, updates and deletions are reverted, with a value above 2 MiB',
  full,
  async (t) => {
    const limits = ['--max-request-bytes=4000000', '--max-txn-ops=5000']
    await using server = await KeelsonProcess.start({ dataDir: testDirectory(t), args: limits })
    await using client = new Client({
      endpoints: server.endpoint,
      requestBytesMax: 4_000_000,
      requestTimeoutMs: 60_000,
    })
    const write = (step: number, fill: string) =>
      client.kv.txn({ success: Array.from({ length: 3000 }, (_, i) => op.put(`k/${step * i}`, fill.repeat(1000))) })
    const read = async () =>
      (await client.kv.get('k/', { prefix: true })).kvs.map(({ key, value }) => `${key}=${value}`).join()
    await write(2, 'a')
    const { revision } = (await client.kv.put('k/3-large', Buffer.alloc(3_000_000, 'l'))).header
    const wanted = await read()
    await write(3, 'b')
    await client.kv.delete('k/3', { prefix: true })
    const command = ['revert', 'k/', `--to-revision=${revision}`, `--endpoints=${server.endpoint}`]
    const { stderr } = await runKeelsonctl(command, { env: { XDG_STATE_HOME: testDirectory(t) } })
    assert.match(stderr, /Copied the old values/)
    assert.ok((await read()) === wanted, stderr)
  },
)
