import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findHarm, type Observation, rules } from './compare.ts'

/** One character a second: `w` is an acknowledged write, and `L` is one that is lost later. */
function observe(timeline: string): Observation {
  const writes = [...timeline].flatMap((mark, i) => (mark === '.' ? [] : [[String(i), 1000 * i] as const]))
  const lost = writes.map(([key]) => key).filter((key) => timeline[Number(key)] === 'L')
  return { acknowledged: writes, lost, observedUntilMs: 1000 * timeline.length }
}

const cases: readonly [name: string, on: string, off: string, rule?: string][] = [
  ['a pause within the allowance', 'w..www', 'wwwwww'],
  ['a pause in both runs', 'w......w', 'w.....ww'],
  ['a loss in both runs', 'wLLw', 'wL.w'],
  ['waiting instead of losing writes', 'ww......', 'wLwwwwww'],
  ['a further loss', 'wLLw', 'wLww', rules.loss],
  ['the loss of a write that only repair made possible', 'wwLw', 'w...', rules.loss],
  ['a pause next to a longer one in both runs', 'w....w......w', 'wwwwww......w', rules.pause],
  ['a pause that does not end', 'w.....', 'wwwwww', rules.outage],
]
for (const [name, on, off, rule] of cases) {
  test(`${name} is ${rule === undefined ? 'accepted' : 'harm'}`, () => {
    assert.equal(findHarm(observe(on), observe(off), 3_000)?.rule, rule)
  })
}
