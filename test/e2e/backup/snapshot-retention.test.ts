/** `snapshot save --keep` with the snapshots of several histories under one name. All clusters have the same IDs. */
import assert from 'node:assert/strict'
import { copyFileSync, cpSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { openSnapshotStore } from '../../../src/operations/backup/open-store.ts'
import { defaultStoreFlags } from '../../../src/operations/backup/snapshot-store.ts'
import { describeSnapshot } from '../../../src/operations/retention/catalog.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { commandOutput } from '../../support/run-command.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const recipient = `--recipient=${await identityToRecipient(await generateX25519Identity())}`
const folder = testDirectory({ after })
const early = join(folder, 'early.db')
const late = join(folder, 'late-20250101T000000Z.db')

async function snapshot(...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await (isFullForm ? runKeelsonctl : runInProcess)(['snapshot', ...words])
  assert.equal(status, 0, stderr)
  return `${stdout}${stderr}`
}

/** `k=v` puts, `-k` deletes, `compact` compacts, and `idle` adds Raft entries without revisions. */
async function withCluster<T>(
  dataDir: string,
  use: (run: (steps: string) => Promise<string>) => Promise<T>,
  args: readonly string[] = [],
) {
  await using member = await KeelsonProcess.start({ dataDir, args })
  await using client = new Client({ endpoints: member.endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  return await use(async (steps) => {
    for (const step of steps.split(' ').filter(Boolean)) {
      const [key = '', value] = step.split('=')
      if (value !== undefined) await client.put(key, value)
      else if (step === 'idle') for (let i = 0; i < 20; i++) await client.delete('absent')
      else if (step === 'compact')
        await client.kv.compact((await client.maintenance.status()).header?.revision ?? 0, { physical: true })
      else await client.delete(step.slice(1))
    }
    return `--endpoints=${member.endpoint}`
  })
}

/** Saves next to a plain and an encrypted copy of `late`. Returns why both were kept, or `deleted`. */
async function saveNextToLate(target: string, endpoint: string): Promise<string | undefined> {
  const old = `${target}-20250101T000000Z.db`
  for (const suffix of ['', '.age', '.age.fingerprint']) copyFileSync(late + suffix, old + suffix)
  const told = await snapshot('save', `${target}-{time}.db.age`, '--keep=1', recipient, endpoint)
  const [plain, encrypted] = [old, `${old}.age`].map((name) =>
    existsSync(name) ? told.split(`Kept ${name}, because `)[1]?.split('\n')[0] : 'deleted',
  )
  assert.equal(encrypted, plain)
  return plain
}

before(async () => {
  const original = join(folder, 'original')
  await withCluster(original, async (run) => snapshot('save', early, await run('seed=1 counter=1')))
  for (const name of ['rolled back', 'forced']) cpSync(original, join(folder, name), { recursive: true })
  await withCluster(original, async (run) => {
    const endpoint = await run('counter=2 order=precious')
    await snapshot('save', late, endpoint)
    await snapshot('save', `${late}.age`, recipient, endpoint)
  })
})

test('a cluster supersedes its own snapshots, also once none of their keys is left', async () => {
  await withCluster(join(folder, 'original'), async (run) => {
    const outcomes = []
    for (const steps of ['', '-order compact', '-seed counter=3 compact', '-counter counter=1 compact'])
      outcomes.push(await saveNextToLate(join(folder, `own${outcomes.length}`), await run(steps)))
    assert.deepEqual(outcomes, ['deleted', 'deleted', 'deleted', 'deleted'])
  })
})

// Each cluster ends without a row that contradicts `late`, so only the records can protect it.
for (const [name, expected] of [
  ['reinstalled', /another history: .* started empty/],
  ['restored', /another history/],
  ['forced', /another history/],
  ['rolled back', /has forked/],
] as const) {
  test(`a cluster that was ${name} supersedes nothing, also once it has caught up and compacted`, {
    skip: name !== 'rolled back' && fullFormOnly,
  }, async () => {
    const dataDir = join(folder, name)
    if (name === 'restored') await snapshot('restore', early, `--data-dir=${dataDir}`, '--bump-revision=0')
    const steps = 'seed=1 counter=1 -seed -counter a=1 a=2 idle compact'
    const outcome = await withCluster(
      dataDir,
      async (run) => saveNextToLate(dataDir, await run(steps)),
      name === 'forced' ? ['--force-new-cluster'] : [],
    )
    assert.match(outcome ?? '', expected)
  })
}

test('a cluster that etcd has restored has the same hash, and does not inherit the origin', {
  skip: fullFormOnly || etcdMissing(),
}, async () => {
  const dataDir = join(folder, 'on etcd')
  const saved = join(folder, 'etcd.db')
  const status = await commandOutput(etcdutlProgram(), ['snapshot', 'status', late])
  assert.equal(await snapshot('status', late), status)
  await commandOutput(etcdutlProgram(), ['snapshot', 'restore', late, `--data-dir=${dataDir}/etcd`])
  await using etcd = await EtcdProcess.start(dataDir)
  await snapshot('save', saved, `--endpoints=${etcd.endpoint}`)
  await using client = new Client({ endpoints: etcd.endpoint, requestTimeoutMs: 60_000 })
  assert.match(await snapshot('hashkv', late), new RegExp(`^${(await client.maintenance.hashKv(0)).hash},`))
  const store = await openSnapshotStore(saved, defaultStoreFlags, {})
  assert.equal((await describeSnapshot(store, late)).origin?.kind, 'empty')
  assert.equal((await describeSnapshot(store, saved)).origin, undefined)
})

test('other histories and unreadable files stay, and do not count towards --keep', { skip: fullFormOnly }, async () => {
  const nameOf = (day: number): string => join(folder, `shared-2025010${day}T000000Z.db`)
  await withCluster(join(folder, 'sharing'), async (run) => {
    const endpoint = await run('a=1 b=1 c=1 d=1 e=1 idle')
    await snapshot('save', nameOf(1), endpoint)
    copyFileSync(nameOf(1), nameOf(2))
    copyFileSync(late, nameOf(3))
    writeFileSync(nameOf(4), '')
    await snapshot('save', join(folder, 'shared-{time}.db'), '--keep=2', endpoint)
  })
  assert.deepEqual([1, 2, 3, 4].map(nameOf).map(existsSync), [false, true, true, true])
})
