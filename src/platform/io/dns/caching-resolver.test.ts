import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { CachingResolver } from './caching-resolver.ts'
import { lookupError } from './name-service.ts'

function setUp() {
  const clock = new SimulatedClock()
  const queries: { resolve: (values: string[]) => void; reject: (error: Error) => void }[] = []
  const query = () => new Promise<string[]>((resolve, reject) => queries.push({ resolve, reject }))
  const resolver = new CachingResolver({ addressesOf: query, namesOf: query }, clock)
  /** The outcome of `lookup` after DNS has responded as told, or has been silent for a second. */
  const outcome = async (lookup: Promise<readonly string[]>, response: string | Error | undefined) => {
    if (response === undefined) clock.advance(1_000)
    else if (typeof response === 'string') queries.at(-1)?.resolve([response])
    else queries.at(-1)?.reject(response)
    const result = await Promise.race([lookup.then(String, ({ code }) => code), nextTurn('pending')])
    await nextTurn()
    return result
  }
  return { resolver, queries, outcome }
}

test('the last known address is used while DNS is silent or failing, and a new address replaces it', async () => {
  const { resolver, outcome } = setUp()
  assert.equal(await outcome(resolver.addressesToDial('m1'), undefined), 'pending')
  assert.equal(await outcome(resolver.addressesToDial('m1'), '127.0.0.1'), '127.0.0.1')
  assert.equal(await outcome(resolver.addressesToDial('m1'), undefined), '127.0.0.1')
  assert.equal(await outcome(resolver.addressesOf('m1'), lookupError('m1', 'EAI_AGAIN')), '127.0.0.1')
  assert.equal(await outcome(resolver.addressesToDial('m1'), '127.0.0.2'), '127.0.0.2')
  assert.equal(await outcome(resolver.addressesToDial('m2'), lookupError('m2', 'ENOTFOUND')), 'ENOTFOUND')
})

test('a late response is kept for the next lookup, and concurrent lookups share one query', async () => {
  const { resolver, queries, outcome } = setUp()
  await outcome(resolver.addressesToDial('m1'), '127.0.0.1')
  for (let i = 0; i < 5; i++) await outcome(resolver.addressesToDial('m1'), undefined)
  assert.equal(queries.length, 2)
  queries[1]?.resolve(['127.0.0.2'])
  await nextTurn()
  assert.equal(await outcome(resolver.addressesToDial('m1'), undefined), '127.0.0.2')
})

test('the address of a deleted name is still dialed but does not identify a caller', async () => {
  const { resolver, outcome } = setUp()
  await outcome(resolver.addressesOf('m1'), '127.0.0.1')
  assert.equal(await outcome(resolver.addressesOf('m1'), lookupError('m1', 'ENOTFOUND')), 'ENOTFOUND')
  assert.equal(await outcome(resolver.addressesOf('m1'), undefined), 'pending')
  assert.equal(await outcome(resolver.addressesToDial('m1'), undefined), '127.0.0.1')
})
