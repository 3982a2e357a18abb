/** `snapshot save --keep` with the snapshots of several histories under one name. All clusters have the same IDs. */
import assert from 'node:assert/strict'
import { copyFileSync, cpSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const recipient = `--recipient=${await identityToRecipient(await generateX25519Identity())}`
const folder = testDirectory({ after })
const [early, late] = [join(folder, 'early.db'), join(folder, 'late-20250101T000000Z.db')]

async function snapshot(...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKeelsonctl(['snapshot', ...words])
  assert.equal(status, 0, stderr)
  return `${stdout}${stderr}`
}

/** `k=v` puts, `-k` deletes, `compact` compacts, and `idle` adds Raft entries without revisions. */
async function withCluster<T>(dataDir: string, use: (run: (steps: string) => Promise<string>) => Promise<T>) {
  await using member = await KeelsonProcess.start({ dataDir })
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
  cpSync(original, join(folder, 'rolled back'), { recursive: true })
  await withCluster(original, async (run) => {
    const endpoint = await run('counter=2 order=precious')
    await snapshot('save', late, endpoint)
    await snapshot('save', `${late}.age`, recipient, endpoint)
  })
})

test('a cluster supersedes its own snapshots for as long as one of their keys is left', async () => {
  await withCluster(join(folder, 'original'), async (run) => {
    const outcomes = []
    for (const steps of ['', '-order compact', '-seed counter=3 compact', '-counter counter=1 compact'])
      outcomes.push(await saveNextToLate(join(folder, `own${outcomes.length}`), await run(steps)))
    assert.deepEqual(outcomes, ['deleted', 'deleted', 'deleted', 'none of its keys is left in this cluster'])
  })
})

test('a reinstalled cluster supersedes nothing, also once it has caught up and compacted', async () => {
  await withCluster(join(folder, 'reinstalled'), async (run) => {
    const outcomes = []
    for (const steps of ['seed=1', 'other=1 other=2 other=3 other=4 idle', 'compact'])
      outcomes.push(await saveNextToLate(join(folder, `new${outcomes.length}`), await run(steps)))
    const differs = 'its history differs by revision 3'
    assert.deepEqual(outcomes, ['it has the higher revision 5', differs, differs])
  })
})

for (const [name, steps, revision] of [
  ['refilled with the same keys and another value', 'seed=1 counter=1 counter=2 order=ordinary idle compact', 5],
  ['rolled back', 'a=1 -a b=1 idle compact', 4],
] as const) {
  test(`a cluster that was ${name} supersedes nothing`, async () => {
    const dataDir = join(folder, name)
    await withCluster(dataDir, async (run) =>
      assert.equal(await saveNextToLate(dataDir, await run(steps)), `its history differs by revision ${revision}`),
    )
  })
}

for (const [name, flags, steps, expected] of [
  [
    'a raised revision',
    ['--bump-revision=1000000000', '--mark-compacted'],
    'counter=9 idle compact',
    /precedes a restore/,
  ],
  ['its revision', [], 'a=1 -a a=1 idle compact', /differs by revision 4/],
] as const) {
  test(`a cluster that was restored to an earlier point with ${name} supersedes nothing later`, async () => {
    const dataDir = join(folder, name)
    await snapshot('restore', early, `--data-dir=${dataDir}`, ...flags)
    await withCluster(dataDir, async (run) =>
      assert.match((await saveNextToLate(dataDir, await run(steps))) ?? '', expected),
    )
  })
}

test('other histories and unreadable files stay, and do not count towards --keep', async () => {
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
