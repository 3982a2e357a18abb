import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Random } from '../../../../test/support/random.ts'
import {
  assertMayCompact,
  chooseRevision,
  dueUsageMin,
  type FitCompaction,
  type FitFacts,
  type FitLimit,
  findOverrunLimit,
  fitLimits,
  measureMemoryPressure,
  planFit,
  type Spared,
} from './fit-plan.ts'

/** A store in which revision N frees a little more than N percent of one limit. */
function store(
  usedPercent: number,
  currentPercent: number,
  more: Partial<FitFacts> = {},
  limit: FitLimit = 'quota',
): FitFacts {
  const usageAt = (percent: number) => ({ quota: 0, memory: 0, [limit]: percent / 100 })
  const forecasts = Array.from({ length: usedPercent - currentPercent }, (_, i) => ({
    ...usageAt(usedPercent - i - 1.001),
    revision: i + 1,
  }))
  return {
    usage: usageAt(usedPercent),
    forecasts,
    waitingShare: 0,
    memoryCapacity: 1,
    hasNoSpaceAlarm: false,
    demands: [],
    ...more,
  }
}

const alarm = { hasNoSpaceAlarm: true }
const reserve = { memoryCapacity: 0.5 }
const waitingFor = (neededRevision: number, wantedRevision = neededRevision) => ({
  ...reserve,
  demands: [{ neededRevision, wantedRevision }],
})
const plans: readonly [name: string, facts: FitFacts, expected: object | FitLimit | undefined][] = [
  ['below 80 % nothing is removed', store(79, 10), undefined],
  ['above 80 % the history is cut to 70 %', store(81, 10), { revision: 11, urgentRevision: undefined }],
  ['above 95 % a cut to 85 % is urgent', store(96, 50), { revision: 26, urgentRevision: 11 }],
  ['the memory budget is judged like the quota', store(96, 50, {}, 'memory'), { revision: 26, urgentRevision: 11 }],
  ['history below the reserve for requests stays', store(33, 10, reserve, 'memory'), undefined],
  ['history makes way for requests', store(35, 10, reserve, 'memory'), { revision: 9, urgentRevision: undefined }],
  ['the reserve makes nothing urgent', store(94, 10, reserve, 'memory'), { revision: 68, urgentRevision: undefined }],
  ['urgency refers to the whole budget', store(96, 10, reserve, 'memory'), { revision: 70, urgentRevision: 11 }],
  ['a waiting request gets what it lacks', store(60, 10, waitingFor(3), 'memory'), { revision: 34, urgentRevision: 3 }],
  ['a margin ends at the reserve', store(60, 10, waitingFor(3, 40), 'memory'), { revision: 34, urgentRevision: 34 }],
  [
    'a request that is larger than the reserve gets nothing',
    store(60, 10, waitingFor(35), 'memory'),
    { revision: 34, urgentRevision: undefined },
  ],
  ['the reserve does not concern the quota', store(60, 10, reserve), undefined],
  ['large current values keep their little history', store(91, 80), undefined],
  ['large current values get less headroom', store(93, 80), { revision: 5, urgentRevision: undefined }],
  ['current values of 91 % keep all history', store(99, 91), undefined],
  ['current values of 91 % exhaust a full quota', store(100, 91), 'quota'],
  [
    'a waiting write makes a compaction urgent',
    store(75, 20, { waitingShare: 0.3 }),
    { revision: 35, urgentRevision: 20 },
  ],
  ['a write that can never fit removes nothing', store(75, 60, { waitingShare: 0.5 }), 'quota'],
  ['an alarm needs a tenth of the quota free', store(100, 86, alarm), { revision: 12, urgentRevision: 12 }],
  ['an alarm removes no more than usual', store(100, 10, alarm), { revision: 30, urgentRevision: 15 }],
  ['an alarm that no compaction can clear removes nothing', store(99, 92, alarm), 'quota'],
  ['an alarm on a store with room removes nothing', store(60, 10, alarm), undefined],
]

for (const [name, facts, expected] of plans) {
  test(name, () => {
    const { compaction, exhausted } = planFit(facts)
    assert.deepEqual(
      exhausted ?? (compaction && { revision: compaction.revision, urgentRevision: compaction.urgentRevision }),
      expected,
    )
  })
}

const readGuide = (name: string) => readFileSync(new URL(`../../../../docs/guides/${name}`, import.meta.url), 'utf8')

/** Lowers the usage in steps of a tenth of a percent, until the plan no longer matches, and returns that usage in whole percent. */
function findThreshold(limit: FitLimit, more: Partial<FitFacts>, matches: (plan: FitCompaction) => boolean): number {
  const facts = store(100, 20, more, limit)
  for (let permille = 999; ; permille--) {
    const { compaction } = planFit({ ...facts, usage: { ...facts.usage, [limit]: permille / 1000 } })
    if (compaction === undefined || !matches(compaction)) return Math.round(permille / 10)
  }
}

function findThresholds(limit: FitLimit, more: Partial<FitFacts> = {}): number[] {
  return [
    findThreshold(limit, more, () => true),
    findThreshold(limit, more, ({ urgentRevision }) => urgentRevision !== undefined),
    findThreshold(limit, more, ({ isFull }) => isFull),
  ]
}

for (const limit of fitLimits) {
  test(`the capacity guide has the thresholds and targets for the limit "${limit}"`, () => {
    const pattern = /^\| (?<quota>\d+)% \| (?<memory>\d+)%.*\| (?<target>\d+)% \|$/gm
    const rows = [...readGuide('capacity.md').matchAll(pattern)]
    const column = (name: string) => rows.map(({ groups }) => Number(groups?.[name]))
    assert.deepEqual(column(limit), findThresholds(limit))
    const { revision, urgentRevision = 0 } = planFit(store(100, 20, {}, limit)).compaction ?? assert.fail()
    assert.deepEqual(column('target'), [100 - revision, 100 - urgentRevision, 100 - urgentRevision])
  })
}

test('in the diagram, the reserve for requests moves only the first threshold of the memory budget', () => {
  const marks = readGuide('capacity.svg').match(/(?<=class="mark"[^>]*>)\d+(?=%)/g)
  const drawn = { memoryCapacity: 0.7 }
  assert.deepEqual(marks?.map(Number), [...findThresholds('quota', drawn), ...findThresholds('memory', drawn)])
})

test('history is kept if the current values have used up the other limit', () => {
  const { usage, forecasts, ...rest } = store(96, 10)
  const facts = {
    ...rest,
    usage: { ...usage, memory: 1 },
    forecasts: forecasts.map((each) => ({ ...each, memory: 0.99 })),
  }
  assert.deepEqual(planFit(facts), { compaction: undefined, exhausted: 'memory' })
})

const due = { limit: 'quota', revision: 300, usefulRevision: 50, isFull: false } as const
const urgent = { ...due, urgentRevision: 100 }
const full = { ...urgent, isFull: true }
const nothingSpared: Spared = { recent: 999, watched: 999, isGraceOver: false }

test('recent and watched revisions are given up in that order, and only when it is urgent', () => {
  const choose = (compaction: FitCompaction, spared: Partial<Spared>) =>
    chooseRevision(compaction, { ...nothingSpared, ...spared })
  assert.equal(choose(due, {}), 300)
  assert.equal(choose(due, { recent: 70 }), 70)
  assert.equal(choose(due, { recent: 10 }), undefined)
  assert.equal(choose(due, { watched: 10, isGraceOver: true }), undefined)
  assert.equal(choose(urgent, { recent: 10 }), 100)
  assert.equal(choose(full, { recent: 10, watched: 60, isGraceOver: true }), 60)
  assert.equal(choose(full, { watched: 10 }), undefined)
  assert.equal(choose(full, { watched: 10, isGraceOver: true }), 100)
  assert.throws(() => assertMayCompact(301, urgent, nothingSpared), /no more history/)
  assert.throws(() => assertMayCompact(101, urgent, { ...nothingSpared, recent: 10 }), /recent revisions stay/)
  assert.throws(() => assertMayCompact(100, urgent, { ...nothingSpared, watched: 10 }), /watched revisions stay/)
})

test('a slow watcher keeps its revisions for as long as writes can go on', () => {
  const choose = (facts: FitFacts) =>
    chooseRevision(planFit(facts).compaction ?? assert.fail(), { recent: 0, watched: 0, isGraceOver: true })
  assert.equal(choose(store(98, 50)), undefined)
  assert.equal(choose(store(100, 50)), 15)
  assert.equal(choose(store(98, 50, { waitingShare: 0.02 })), 15)
  assert.equal(choose(store(98, 50, alarm)), 13)
  assert.equal(choose(store(98, 10, reserve, 'memory')), undefined)
  assert.equal(choose(store(100, 10, reserve, 'memory')), 15)
})

test('recent revisions are removed for a request only if the watchers allow all that it needs', () => {
  const compaction = planFit(store(60, 10, waitingFor(20), 'memory')).compaction ?? assert.fail()
  const choose = (watched: number) => chooseRevision(compaction, { recent: 0, watched, isGraceOver: true })
  assert.deepEqual([choose(19), choose(20), choose(99)], [undefined, 20, 20])
})

test('the pressure on the memory reveals every compaction that is due', () => {
  for (let current = 0; current < 90; current += 7) {
    for (let used = current + 1; used < 100; used++) {
      const memoryCapacity = (current + (100 - current) / 4) / 100
      const isDue = planFit(store(used, current, { memoryCapacity }, 'memory')).compaction !== undefined
      const pressure = measureMemoryPressure(used / 100, current / 100, memoryCapacity)
      assert.ok(!isDue || pressure >= dueUsageMin - 1e-3, `${used} % with ${current} %`)
    }
  }
})

test('a revision is in danger if a plan would pass it, and not if it is two percent short of that', () => {
  const random = new Random(2)
  for (let round = 0; round < 5_000; round++) {
    const limit = random.pick(['quota', 'memory'] as const)
    const current = random.below(89)
    const used = current + 1 + random.below(60)
    const memoryCapacity = Math.min(1, (current + (100 - current) * random.pick([0.25, 0.5, 1])) / 100)
    const facts = store(used, current, { memoryCapacity }, limit)
    const kept = random.pick(facts.forecasts)
    const planned = planFit(facts).compaction?.revision ?? 0
    const found = findOverrunLimit({ ...facts, kept, current: facts.forecasts.at(-1) ?? kept })
    if (planned > kept.revision) assert.equal(found, limit, JSON.stringify([used, current, kept]))
    if (planned === 0 || planned + 2 <= kept.revision) assert.equal(found, undefined)
  }
})

test('a write that does not fit always gets a compaction or a verdict, and every choice keeps the rules', () => {
  const random = new Random(1)
  for (let round = 0; round < 5_000; round++) {
    const used = 1 + random.below(130)
    const waitingShare = random.chance(0.5) ? random.below(60) / 100 : 0
    const facts = store(used, random.below(used + 1), { waitingShare, hasNoSpaceAlarm: random.chance(0.2) })
    const { compaction, exhausted } = planFit(facts)
    if (used / 100 + waitingShare >= 1)
      assert.ok(exhausted ?? (compaction?.isFull && compaction.urgentRevision), JSON.stringify(facts))
    if (compaction === undefined) continue
    const spared = { recent: random.below(100), watched: random.below(100), isGraceOver: random.chance(0.5) }
    const chosen = chooseRevision(compaction, spared)
    if (chosen !== undefined) assertMayCompact(chosen, compaction, spared)
    else assert.ok(!spared.isGraceOver || !compaction.isFull)
  }
})
