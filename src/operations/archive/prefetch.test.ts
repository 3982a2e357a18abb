import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { StoreUnavailable, segmentName } from './archive.ts'
import { prefetchBytesMax, prefetchFilesMax, SegmentPrefetcher } from './prefetch.ts'

const segments = Array.from({ length: 100 }, (_, number) => number)
const cases: Record<string, readonly [size: (number: number) => number, files: number, bytes: number]> = {
  'small segments': [() => 1, prefetchFilesMax, prefetchFilesMax],
  'large segments after empty ones': [(n) => (n < 50 ? 0 : prefetchBytesMax / 3), prefetchFilesMax, prefetchBytesMax],
  'segments above the budget': [() => 2 * prefetchBytesMax, 1, 2 * prefetchBytesMax],
}
for (const [name, [size, files, bytes]] of Object.entries(cases)) {
  test(`downloads run ahead as far as their bounds allow: ${name}`, async () => {
    const sizes = segments.map(size)
    let started = 0
    await using prefetcher = new SegmentPrefetcher({ id: 1, segments, sizes }, 0, async () => Buffer.of(started++))
    const peak = { files: 0, bytes: 0 }
    for (const number of segments) {
      assert.deepEqual(await prefetcher.read(segmentName(1, number)), Buffer.of(number))
      const heldBytes = sizes.slice(number, started).reduce((sum, each) => sum + each)
      peak.files = Math.max(peak.files, started - number)
      peak.bytes = Math.max(peak.bytes, heldBytes)
    }
    assert.deepEqual(peak, { files, bytes })
  })
}

test('a failed download does not affect the segments before it', async () => {
  const download = async (name: string) => (name === segmentName(1, 5) ? Buffer.of(5) : assert.fail('lost'))
  await using prefetcher = new SegmentPrefetcher({ id: 1, segments }, 5, download)
  assert.deepEqual(await prefetcher.read(segmentName(1, 5)), Buffer.of(5))
  await assert.rejects(prefetcher.read(segmentName(1, 6)), /lost/)
})

test('the window shrinks for a store that limits its connections', async () => {
  let open = 0
  let rejected = 0
  await using prefetcher = new SegmentPrefetcher({ id: 1, segments, sizes: segments }, 0, async (name) => {
    if (open === 8) throw new StoreUnavailable(name, `rejection ${++rejected}`)
    open++
    await setImmediate()
    open--
    return Buffer.from(name)
  })
  for (const name of segments.map((number) => segmentName(1, number)))
    assert.equal(String(await prefetcher.read(name)), name)
  assert.ok(rejected <= prefetchFilesMax, `${rejected} rejections`)
})
