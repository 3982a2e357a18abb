import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly, isFullForm } from '../../../support/full-form.ts'
import { patch } from '../../../support/patch.ts'
import { patchesOf } from '../mutants.ts'
import type { Outcome } from '../run.ts'
import { formatRunLog } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'
import { release06Patches } from './release-06.ts'
import type { StoryRequest } from './run.ts'
import { describeStory, enumerateStories, type Story } from './stories.ts'

const directoryCheck = 'server/member/supervisor/directory-check.ts'
const claims = 'server/member/identity/claims.ts'
const mutants = {
  'old-copies-are-rejected': [patch(claims, '!mayBeCopy(claim, other)', '(BROKEN || !mayBeCopy(claim, other))')],
  'no-directory-check': [patch(directoryCheck, 'if (this.#facts === undefined)', 'if (BROKEN || !this.#facts)')],
  'used-flag-is-ignored': [
    patch(
      'server/member/supervisor/supervisor.ts',
      'config.forceNewCluster === true',
      'config.forceNewCluster && !BROKEN',
    ),
  ],
}
const worker = new URL('worker.ts', import.meta.url)
const simulator = await Simulator.openWorker<StoryRequest, Outcome>(worker, [
  ...release06Patches,
  ...patchesOf(Object.keys(mutants), mutants),
])
after(() => simulator[Symbol.dispose]())

async function assertPasses(story: Story, seed: number): Promise<void> {
  const outcome = await simulator.run({ story, seed })
  assert.equal(outcome.violation, undefined, `${describeStory(story)}\n${formatRunLog(outcome)}`)
}

/** Keeps each test far below the runner's time limit on a busy machine. */
const storiesPerTest = 50

for (const [beginning, short, full] of [
  ['power cut', 2, 4],
  ['running', 1, 3],
  ['recovered', 1, 3],
  ['upgraded', 1, 4],
  ['old copies', 1, 2],
] as const) {
  const length = isFullForm ? full : short
  // The short form runs every third of the stories that have several steps.
  const stories = [...enumerateStories(beginning, length).entries()].filter(
    ([seed, { steps }]) => isFullForm || steps.length < 2 || seed % 3 === 0,
  )
  for (let first = 0; first < stories.length; first += storiesPerTest) {
    test(`no story of up to ${length} steps loses a write or stays down: ${beginning}, from seed ${first}`, {
      skip: beginning === 'old copies' && fullFormOnly,
    }, async () => {
      for (const [seed, story] of stories.slice(first, first + storiesPerTest)) await assertPasses(story, seed)
    })
  }
}

const knownFaults: readonly [Story, keyof typeof mutants, RegExp][] = [
  [
    { beginning: 'power cut', steps: ['unmount a', 'unmount b', 'mount a', 'mount c', 'stop a'] },
    'no-directory-check',
    /lost/,
  ],
  [{ beginning: 'power cut', steps: ['unmount a', 'unmount b', 'write', 'mount c'] }, 'no-directory-check', /outvoted/],
  [{ beginning: 'recovered', steps: ['stop a', 'copy a'] }, 'used-flag-is-ignored', /lost/],
  [{ beginning: 'recovered', steps: ['stop b', 'stop c', 'force a'] }, 'used-flag-is-ignored', /serves/],
  [{ beginning: 'old copies', steps: ['mount c'] }, 'old-copies-are-rejected', /serves/],
]

for (const [story, mutant, rule] of knownFaults) {
  test(`the story "${describeStory(story)}" passes, and finds the mutant ${mutant}`, async () => {
    assert.ok(enumerateStories(story.beginning, 5).map(describeStory).includes(describeStory(story)))
    for (let seed = 1; seed <= 20; seed++) {
      await assertPasses(story, seed)
      if (rule.test((await simulator.run({ story, seed, mutant })).violation?.rule ?? '')) return
    }
    assert.fail('the mutant survived')
  })
}
