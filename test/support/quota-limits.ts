/** Reads the limits of a cluster's quotas, by prefix. */
import assert from 'node:assert/strict'
import type { Client } from '../../src/client/index.ts'
import { eventually } from './eventually.ts'

export async function limitsAt(client: Client) {
  return Object.fromEntries((await client.quotas.list()).quotas.map(({ prefix, limits }) => [String(prefix), limits]))
}

export async function waitForLimits(client: Client, expected: Awaited<ReturnType<typeof limitsAt>>): Promise<void> {
  await eventually('the quotas are copied', async () => {
    assert.deepEqual(await limitsAt(client), expected)
    return true
  })
}
