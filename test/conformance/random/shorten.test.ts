import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { generateSteps } from './generate-steps.ts'
import { shorten } from './shorten.ts'
import { describeStep, listSimplifications, type Step } from './step.ts'

/** Fails at the first step by which all of `needed` have occurred. */
function failsWith(...needed: number[]) {
  return async (steps: readonly number[]): Promise<number | undefined> => {
    const at = steps.findIndex((_, i) => needed.every((one) => steps.slice(0, i + 1).includes(one)))
    return at < 0 ? undefined : at + 1
  }
}

const hundred = Array.from({ length: 100 }, (_, i) => i)

test('a sequence shrinks to the steps that cause the difference, in order', async () => {
  for (const needed of [[99], [0], [3, 40, 41, 97]]) {
    assert.deepEqual(await shorten(hundred, failsWith(...needed), () => [], 1000), needed)
  }
})

test('the shortest sequence so far is returned when the attempts run out', async () => {
  const shortest = await shorten(hundred, failsWith(3, 97), () => [], 5)
  assert.ok(shortest.includes(3) && shortest.includes(97))
  assert.ok(shortest.length > 2 && shortest.length < 100)
})

test('a step shrinks to the fields that cause the difference', async () => {
  const put = { request: { case: 'requestPut', value: { key: 'a', value: Buffer.from('1'), prevKv: true } } }
  const txn = { does: 'call', method: KvService.methods.txn, user: 'root', json: false } as const
  const steps: Step[] = [{ ...txn, message: { compare: [{ key: 'b' }], success: [put, put], failure: [put] } }]
  const putsKeyA = async ([step]: readonly Step[]): Promise<number | undefined> =>
    step !== undefined && /success: \[[^\]]*key: "a"/.test(describeStep(step)) ? 1 : undefined
  const [shortest] = await shorten(steps, putsKeyA, listSimplifications, 1000)
  assert.ok(shortest !== undefined)
  assert.equal(describeStep(shortest), 'KV/Txn {success: [{request: {case: "requestPut", value: {key: "a"}}}]}')
})

test('the same seed generates the same sequence', async () => {
  const text = async (seed: number) => (await generateSteps(seed, 200)).map(describeStep).join('\n')
  assert.equal(await text(8), await text(8))
  assert.notEqual(await text(8), await text(9))
})
