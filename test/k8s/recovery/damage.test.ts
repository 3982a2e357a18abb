/** Damage to the table files of a running pod. Covers failure test 21 of `test/k8s/README.md`. */
import assert from 'node:assert/strict'
import { open, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { repairsPerDayMax } from '../../../src/server/member/repair/status.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { waitForControllerEvent } from '../controller-status.ts'
import { settledSet } from '../loaded-set.ts'

const set = settledSet(skip)

const memberDirectory = async () => join(await set().plane.volumeOf('data-keelson-2'), 'keelson', 'member')
const keelsonctl = (...words: string[]) => set().plane.kubectl('exec', 'keelson-2', '--', 'keelsonctl', ...words)

function waitUntilReady() {
  return eventually('keelson-2 is ready', async () => {
    await keelsonctl('endpoint', 'health')
    return (await set().members()).find(({ name, ready }) => name === 'keelson-2' && ready)
  })
}

/** Overwrites the start of each table file, and has the member read them. */
async function damageTables(): Promise<void> {
  await keelsonctl('defrag', '--command-timeout=60s')
  const state = join(await memberDirectory(), 'state')
  for (const name of (await readdir(state)).filter((each) => each.endsWith('.sst'))) {
    await using table = await open(join(state, name), 'r+')
    await table.write(Buffer.alloc(64, 0xff), 0, 64, 0)
  }
  // A peer's scrub compares hashes, so the repair may finish before this member's scrub. Only then may `doctor` succeed.
  const [doctor] = await Promise.allSettled([keelsonctl('doctor', '--scrub')])
  if (doctor.status === 'fulfilled') assert.match(doctor.value, /keelson-2.* has repaired damaged files/)
}

test('a damaged pod repairs itself without a restart or a membership change', { skip }, async (t) => {
  const from = await set().countEvents()
  const before = await waitUntilReady()
  await damageTables()
  t.diagnostic(await waitForControllerEvent(set().plane, 'MemberRepaired', /keelson-2 .*\.sst/))
  assert.deepEqual(await waitUntilReady(), before)
  assert.deepEqual(await set().eventsSince(from, 'MemberReplaced', 'MemberAdded'), [])
})

test('a member that has reached its daily limit of repairs is replaced', { skip }, async (t) => {
  const { plane } = set()
  const history = { total: repairsPerDayMax, recentMs: Array.from({ length: repairsPerDayMax }, () => Date.now()) }
  await writeFile(join(await memberDirectory(), 'repairs.json'), JSON.stringify(history))
  await plane.kubectl('delete', 'pod', 'keelson-2')
  await waitUntilReady()
  await damageTables()
  t.diagnostic(await waitForControllerEvent(plane, 'MemberDamaged', /will be replaced.*probably failing/))
  await waitForControllerEvent(plane, 'MemberReplaced', /pod 2 .*corrupt/)
  await plane.settled(3)
  await waitUntilReady()
  t.diagnostic(await set().checkHistories())
})
