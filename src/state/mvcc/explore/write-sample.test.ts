import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sampledWritesMax, WriteSample } from './write-sample.ts'

const workloads: Record<string, { writes: number; largeBytes: number; isLarge: (revision: number) => boolean }> = {
  'a few writes': { writes: 40, largeBytes: 5_000, isLarge: (revision) => revision < 3 },
  'old large writes before many small ones': { writes: 50_000, largeBytes: 1e6, isLarge: (revision) => revision < 20 },
  'periodic writes of twice the size': { writes: 50_000, largeBytes: 200, isLarge: (revision) => revision % 8 === 0 },
}

for (const [name, { writes, largeBytes, isLarge }] of Object.entries(workloads)) {
  test(`the sample estimates the bytes of both authors of ${name}`, () => {
    const all = Array.from({ length: writes }, (_, revision) => ({
      revision,
      bytes: isLarge(revision) ? largeBytes : 100,
    }))
    const sample = new WriteSample()
    for (const { revision, bytes } of all) sample.add(revision, bytes)
    const sampled = sample.finish()
    assert.equal(sampled.length, Math.min(writes, sampledWritesMax))
    for (const author of [true, false]) {
      const sum = (list: typeof sampled): number =>
        list.reduce((total, { revision, bytes }) => total + (isLarge(revision) === author ? bytes : 0), 0)
      assert.ok(Math.abs(sum(sampled) / sum(all) - 1) < 0.1, `${sum(sampled)} estimates ${sum(all)}`)
    }
  })
}
