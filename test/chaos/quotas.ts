/** Quotas over the keys of a chaos run. Their limits never bind, so they change nothing for the other checks. */
import assert from 'node:assert/strict'
import { prefixEnd } from '../../src/base/bytes.ts'
import { QuotasService } from '../../src/generated/keelson/quota.ts'
import { methods } from '../support/client.ts'
import type { TestCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { watchedPrefix } from './watcher.ts'

const { quotaSet, quotaList } = QuotasService.methods
/** Nested, and in key order. */
const prefixes = ['', 'l', 'lease/', 'r'].map((name) => watchedPrefix + name)
const limits = { bytes: 2 ** 40, keys: 2 ** 30, writeBytesPerSecond: 2 ** 40 }

export async function setQuotas(cluster: TestCluster): Promise<void> {
  for (const prefix of prefixes)
    await eventually('a quota is set', () => cluster.member(0).client.call(quotaSet, { prefix, limits }))
}

/** Asserts that every member reports the usage of the keys that exist. The load must have stopped. */
export async function assertUsageAgrees(cluster: TestCluster): Promise<void> {
  for (const { name, client } of cluster.running) {
    const { header, quotas } = await eventually(`${name} lists the quotas`, () => client.call(quotaList, {}))
    const expected = prefixes.map(async (prefix) => {
      const range = { key: prefix, rangeEnd: prefixEnd(prefix), revision: header?.revision }
      const { kvs } = await eventually('a range is read', () => cluster.member(0).client.call(methods.range, range))
      const usedBytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
      return { prefix, limits, usedBytes, usedKeys: kvs.length }
    })
    assert.deepEqual(quotas, await Promise.all(expected), `${name} reports the usage of the keys that exist`)
  }
}
