/** A revert leaves the keys of running clients alone, and an import does not make them permanent. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtProgram, KeelsonProcess } from '../../support/keelson-process.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const full = { skip: fullFormOnly }
const release = previousProgram()
const withRelease = { skip: fullFormOnly || (release === undefined && missingRelease(previousRelease.version)) }

async function list(client: Client, prefix: string): Promise<string> {
  const { kvs } = await client.kv.get(prefix, { prefix: true })
  return kvs
    .map(({ key, value, leaseId }) => `${String(key).slice(prefix.length)}=${value}${leaseId ? '*' : ''}`)
    .join(' ')
}

/** @param findSource returns the flags that select the old keys, and is called before the mistake */
async function checkLeaseRule(
  t: TestContext,
  endpoint: string,
  prefix: string,
  findSource?: () => Promise<string>,
): Promise<void> {
  await using client = new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
  const leased = { leaseId: (await client.leases.grant(3600)).id }
  for (const name of ['deleted', 'renewed']) await client.kv.put(prefix + name, 'old', leased)
  const { revision } = (await client.kv.put(`${prefix}expiring`, 'old')).header
  const source = (await findSource?.()) ?? `--to-revision=${revision}`
  await client.kv.delete(`${prefix}deleted`)
  for (const name of ['expiring', 'lock', 'renewed']) await client.kv.put(prefix + name, 'new', leased)
  await client.kv.put(`${prefix}plain`, 'new')
  const env = { XDG_STATE_HOME: testDirectory(t) }
  const revert = (...more: string[]) =>
    runKeelsonctl(['revert', prefix, source, `--endpoints=${endpoint}`, ...more], { env })
  const { stdout, stderr } = await revert()
  assert.match(stdout, /^3 changed, 0 unchanged, 2 skipped because of a live lease \(--include-leased/m, stderr)
  assert.equal(await list(client, prefix), 'deleted=old* expiring=old lock=new* renewed=new*')
  await revert('--include-leased')
  assert.equal(await list(client, prefix), 'deleted=old* expiring=old renewed=old*')
}

/** A lock of the client, and a leadership of the Election service, are given up after the old revision while their lease lives on. */
async function checkReleasedLocks(
  t: TestContext,
  endpoint: string,
  prefix: string,
  findSource?: () => Promise<string[]>,
): Promise<void> {
  await using client = new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
  await using session = await client.session({ ttlSeconds: 3600 })
  const lock = await session.mutex(`${prefix}lock`).lock()
  const candidacy = { name: `${prefix}election`, lease: session.leaseId }
  const { leader } = await client.call(ElectionService.methods.campaign, candidacy)
  const { revision } = (await client.kv.put(`${prefix}plain`, 'old')).header
  const source = (await findSource?.()) ?? [`--to-revision=${revision}`]
  await client.kv.delete(`${prefix}plain`)
  await lock.unlock()
  await client.call(ElectionService.methods.resign, { leader })
  const env = { XDG_STATE_HOME: testDirectory(t) }
  const { stdout, stderr } = await runKeelsonctl(['revert', prefix, ...source, `--endpoints=${endpoint}`], { env })
  assert.match(stdout, /^1 changed, 0 unchanged, 2 skipped as a released lock \(--include-leased/m, stderr)
  assert.equal(await list(client, prefix), 'plain=old')
}

test('keys with a lease', async (t) => {
  await using server = await KeelsonProcess.start({ dataDir: testDirectory(t) })
  const { endpoint } = server
  const ctl = (...words: string[]) => runKeelsonctl([...words, `--endpoints=${endpoint}`])

  await t.test('are skipped by a revert, unless they had none at its revision', (t) =>
    checkLeaseRule(t, endpoint, 'history/'),
  )

  await t.test('are skipped by a revert from a snapshot', full, (t) =>
    checkLeaseRule(t, endpoint, 'snapshot/', async () => {
      const file = join(testDirectory(t), 'a.db')
      await ctl('snapshot', 'save', file)
      return `--from-snapshot=${file}`
    }),
  )

  await t.test('are not recreated by a revert if they were locks', (t) => checkReleasedLocks(t, endpoint, 'locks/'))

  await t.test('are not recreated from a snapshot if they were locks', full, (t) =>
    checkReleasedLocks(t, endpoint, 'saved-locks/', async () => {
      const file = join(testDirectory(t), 'a.db')
      await ctl('snapshot', 'save', file)
      return [`--from-snapshot=${file}`, '--only-deleted']
    }),
  )

  for (const [name, program, options] of [
    ['this release', builtProgram, full],
    ['the previous release', release, withRelease],
  ] as const)
    await t.test(`are skipped by a revert through a proxy of ${name}`, options, async (t) => {
      const words = [
        'grpc-proxy',
        'start',
        '--listen-addr=127.0.0.1:0',
        `--endpoints=${endpoint}`,
        `--namespace=${name}`,
      ]
      await using proxy = KeelsonProcess.spawnWith(words, program)
      const { address } = await proxy.waitForLine((line) => line['msg'] === 'started gRPC proxy')
      await checkLeaseRule(t, String(address), 'proxy/')
    })

  await t.test('are marked by an export, and skipped by an import', async (t) => {
    await using client = new Client({ endpoints: endpoint, requestTimeoutMs: 60_000 })
    await client.kv.put('out/lock', 'v', { leaseId: (await client.leases.grant(3600)).id })
    await client.kv.put('out/plain', 'v')
    const { stdout, stderr } = await ctl('export', 'out/')
    assert.match(stderr, /1 of 2 keys are marked as leased/)
    const file = join(testDirectory(t), 'keys.json')
    writeFileSync(file, stdout)
    assert.match(
      (await ctl('import', file, '--prefix=in/')).stdout,
      /SKIP\tin\/out\/lock\n1 changed, 0 unchanged, 1 skipped/,
    )
    assert.equal(await list(client, 'in/out/'), 'plain=v')
    await ctl('import', file, '--prefix=in/', '--include-leased')
    assert.equal(await list(client, 'in/out/'), 'lock=v plain=v')
  })
})

test(
  'a revert skips released locks at a member of the previous release, which does not know the rule',
  withRelease,
  async (t) => {
    await using server = await KeelsonProcess.start({ dataDir: testDirectory(t), program: release })
    await checkLeaseRule(t, server.endpoint, '/app/')
    await checkReleasedLocks(t, server.endpoint, '/locks/')
    // That member names no losses either, so the lack of a warning must not look like a harmless revert.
    const dryRun = ['revert', '/locks/', '--to-revision=1', '--dry-run', `--endpoints=${server.endpoint}`]
    assert.match((await runKeelsonctl(dryRun)).stderr, /release 0\.9, which does not name the later writes/)
  },
)
