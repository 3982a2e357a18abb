import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import type { Predecessor } from '../../../src/generated/keelson/origin.ts'
import { chooseLatest, classifyOthers } from '../../../src/operations/lineage/lineage.ts'
import { unbounded } from '../../../src/state/cluster/origin.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { type Ending, enumerateEndings } from './short-stories.ts'

const endings = [...enumerateEndings(fullFormOnly ? 5 : 6)]

function judge({ target, wanted, isSettled }: Ending, choose = chooseLatest) {
  try {
    return choose(target, [], unbounded)?.chosen.name === wanted.name ? 'right' : 'wrong'
  } catch (error) {
    assert.match(String(error), /^AmbiguousBackups/)
    return isSettled ? 'refused for good' : 'refused'
  }
}

function tally(outcomes: readonly string[]): string {
  return [...new Set(outcomes)]
    .map((outcome) => `${outcomes.filter((each) => each === outcome).length} ${outcome}`)
    .join(', ')
}

const outcomes = endings.map((each) => judge(each))

test("an overlap is refused until it ends, and only a copy's first backup is chosen wrongly", (t) => {
  t.diagnostic(tally(outcomes))
  for (const [index, { story, target, isSettled }] of endings.entries()) {
    const newest = target.filter(({ disk }) => disk.life === target.at(-1)?.disk.life)
    if (newest.length > 1) assert.equal(outcomes[index], isSettled ? 'right' : 'refused', story)
  }
})

test("moving production's rivals away settles every story", () => {
  for (const ending of endings) {
    const { rivals } = classifyOthers(ending.wanted, ending.target, unbounded)
    assert.equal(
      judge({ ...ending, target: ending.target.filter((each) => !rivals.includes(each)) }),
      'right',
      ending.story,
    )
  }
})

const omissions: Readonly<Record<string, (record: Predecessor) => Predecessor[]>> = {
  'the sources': (record) => (record.isSource ? [] : [record]),
  'the contents of the target': (record) => (record.isSource || record.timeMs === unbounded ? [record] : []),
  'the stopped clusters': (record) => (record.timeMs === unbounded ? [] : [record]),
}

for (const [name, omit] of Object.entries(omissions)) {
  test(`some story needs the record of ${name}`, { skip: fullFormOnly }, (t) => {
    const without = endings.map((ending) => {
      const target = ending.target.map(({ origin, ...rest }) => ({
        ...rest,
        origin: origin && { ...origin, predecessors: origin.predecessors.flatMap(omit) },
      }))
      return judge({ ...ending, target })
    })
    t.diagnostic(tally(without))
    assert.ok(without.some((outcome, index) => outcome !== 'right' && outcomes[index] === 'right'))
  })
}

const release = builtRelease('0.6.0')

test('no story gets a wrong choice that release 0.6 chose correctly or refused', {
  skip: fullFormOnly || (release === undefined && missingRelease('0.6.0')),
}, async (t) => {
  const released = await import(join(dirname(release ?? ''), '../operations/lineage/lineage.js'))
  const before = endings.map((each) => judge(each, released.chooseLatest))
  t.diagnostic(`0.6: ${tally(before)}`)
  t.diagnostic(tally(before.map((outcome, index) => `${outcome} -> ${outcomes[index]}`)))
  const worse = endings.filter((_, index) => outcomes[index] === 'wrong' && before[index] !== 'wrong')
  assert.deepEqual(
    worse.map(({ story }) => story),
    [],
  )
})
