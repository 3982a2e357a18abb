/** `SEED=7` runs one story, and `SEEDS=20000` that many. */
import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { chooseLatest } from '../../../src/operations/lineage/lineage.ts'
import { judgeSnapshot, placeArchiver } from '../../../src/operations/lineage/ownership.ts'
import { findDiscontinuity } from '../../../src/operations/retention/continuity.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import type { Snapshot } from './cluster.ts'
import { isOpaque, type Logic, rules, Story } from './story.ts'

const { SEED, SEEDS = fullFormOnly ? 100 : 2000 } = process.env
const seeds = Array.from({ length: Number(SEEDS) }, (_, seed) => seed)

/** Returns the shortest story that breaks each rule. */
async function findViolations(logic: Logic, selected = seeds.slice(0, 100)): Promise<Record<string, string>> {
  const found: Record<string, string> = {}
  for (const seed of selected) {
    const story = new Story(seed, logic)
    await story.run()
    for (const [rule, events] of story.violations) {
      const told = `SEED=${seed}: ${events}`
      if (told.length <= (found[rule] ?? told).length) found[rule] = told
    }
  }
  return found
}

function unlessRefused(choose: () => { readonly chosen: { readonly name: string } } | undefined): string | undefined {
  try {
    return choose()?.chosen.name ?? 'an empty cluster'
  } catch (error) {
    assert.match(String(error), /AmbiguousBackups|The choices are|may be the backup to restore/)
    return undefined
  }
}

const asUnreadable = (snapshot: Snapshot) => ({ ...snapshot, problem: 'cold' })

test('no life story of a target breaks a rule of retention, latest or the archiver', async () => {
  const logic: Logic = {
    async mayDelete(newer, older) {
      if (older.isCold) return judgeSnapshot(newer, older, older.toMs).is === 'own'
      return (await findDiscontinuity(newer, older, { olderMs: older.toMs })) === undefined
    },
    chooseLatest(target, nowMs) {
      const described = target.filter((each) => !isOpaque(each))
      return unlessRefused(() => chooseLatest(described, target.filter(isOpaque).map(asUnreadable), nowMs))
    },
    place: (cluster, owners) => placeArchiver(cluster, owners, { takeOverRestored: true }),
  }
  assert.deepEqual(await findViolations(logic, SEED === undefined ? seeds : [Number(SEED)]), {})
})

const release = builtRelease('0.5.0')

test('the stories find the wrong decisions of release 0.5', {
  skip: fullFormOnly || (release === undefined && missingRelease('0.5.0')),
}, async (t) => {
  const load = (file: string) => import(join(dirname(release ?? ''), '../operations', file))
  const { findDiscontinuity: findOldDiscontinuity, hasRaisedRevision } = await load('retention/lineage.js')
  const { chooseBackup } = await load('latest/choose-backup.js')
  const found = await findViolations({
    mayDelete: async (newer, older) => !older.isCold && (await findOldDiscontinuity(newer, older)) === undefined,
    chooseLatest(target) {
      const readable = target.flatMap((each) => (each.isCold ? [] : [{ ...each, isRaised: hasRaisedRevision(each) }]))
      return unlessRefused(() => chooseBackup(readable, target.filter(({ isCold }) => isCold).map(asUnreadable)))
    },
    // The release has this rule inside its archiver.
    place: (cluster, [owner]) =>
      owner && (owner.clusterId === cluster.clusterId || hasRaisedRevision(cluster)) ? owner : 'rejected',
  })
  for (const rule of [rules.wrongBackup, rules.needlessRefusal, rules.displaced, rules.notPruned])
    t.diagnostic(`${rule}: ${found[rule] ?? assert.fail(rule)}`)
})
