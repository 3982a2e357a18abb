/** The examples' history must fit their resources, by the formulas and under the load in docs/guides/capacity.md#size-a-member. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { chartFolder } from '../support/kubernetes/chart.ts'

const MiB = 2 ** 20
const perHour = { revisions: 50 * 3600, storeBytes: 230e6 }
/** A member of a small cluster, with five minutes of history. */
const baseMemoryBytes = 95 * MiB
/** The middle of the range for an older revision. */
const revisionMemoryBytes = 83

const read = (name: string) => parse(readFileSync(join(chartFolder, name), 'utf8'))
const toBytes = (quantity: string): number => Number.parseInt(quantity, 10) * (quantity.endsWith('Gi') ? 1024 : 1) * MiB

for (const [name, currentBytes] of Object.entries({
  'small.yaml': 10e6,
  'production.yaml': 300e6,
  'recommended.yaml': 300e6,
})) {
  test(`the history of ${name} fits its memory request, quota, disk and backup volume`, () => {
    const defaults = read('values.yaml')
    const values = read(`examples/${name}`)
    const backup = { ...defaults.backup, ...values.backup }
    assert.match(values.autoCompaction.retention, /^\d+h$/)
    // The compaction runs once an hour.
    const hours = Number.parseInt(values.autoCompaction.retention, 10) + 1
    const storeBytes = currentBytes + hours * perHour.storeBytes
    const quotaBytes = toBytes(values.quotaBackendBytes ?? '2Gi')
    assert.ok(
      baseMemoryBytes + hours * perHour.revisions * revisionMemoryBytes < toBytes(values.resources.requests.memory),
    )
    assert.ok(storeBytes < 0.8 * quotaBytes, 'compaction to fit would shorten the history')
    assert.ok(2.25 * quotaBytes + 512 * MiB < toBytes((values.persistence ?? defaults.persistence).size))
    if (backup.target !== 's3')
      assert.ok((backup.retention + 1) * (backup.enabled ? quotaBytes : storeBytes) < toBytes(backup.size))
  })
}
