import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { schedule } from './schedule.ts'

const names = [...'abcdefgh']
const oneRound = (seed: number): string[] => [...schedule(names, new SeededEntropy(seed), () => true)]

test('every operation runs once even if the time is over, in an order that the seed determines', () => {
  assert.deepEqual(oneRound(1).sort(), names)
  assert.deepEqual(oneRound(1), oneRound(1))
  assert.notDeepEqual(oneRound(1), oneRound(2))
})

test('further rounds follow until the time is over', () => {
  const drawn: string[] = []
  for (const name of schedule(names, new SeededEntropy(1), () => drawn.length >= 19)) drawn.push(name)
  assert.equal(drawn.length, 19)
  assert.deepEqual(drawn.slice(8, 16).sort(), names)
})

test('a final operation runs once, after the last round', () => {
  const drawn: string[] = []
  for (const name of schedule(names, new SeededEntropy(1), () => drawn.length >= 19, ['c', 'z'])) drawn.push(name)
  assert.deepEqual([drawn.length, drawn.indexOf('c')], [20, 19])
})
