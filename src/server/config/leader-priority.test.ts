import assert from 'node:assert/strict'
import { test } from 'node:test'
import { priorityRules, resolveLeaderPriority } from './leader-priority.ts'

test('the first rule that matches sets the priority, and a missing zone gets a warning', () => {
  const shared = { 'leader-priority': 5, 'leader-priority-rules': priorityRules.parse('name:m3=0, zone:east = 2,') }
  const warnings: string[] = []
  const resolve = (name: string, zone: string) =>
    resolveLeaderPriority({ ...shared, name, zone }, (text) => warnings.push(text))
  assert.deepEqual(
    [resolve('m3', 'east'), resolve('m1', 'east'), resolve('east', 'west'), resolve('m1', '')],
    [0, 2, 5, 5],
  )
  assert.equal(warnings.length, 1)
})

test('a malformed rule is rejected with its text', () => {
  for (const rule of ['m1=2', 'rack:a=1', 'zone:=1', 'zone:a', 'zone:a=', 'zone:a=-1', 'zone:a=high'])
    assert.throws(() => priorityRules.parse(rule), new RegExp(`"${rule}".*\\nUse`))
})
