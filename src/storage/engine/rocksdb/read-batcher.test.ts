import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReadBatcher } from './read-batcher.ts'

/** A fake disk on which each key's value is the key itself. `missing` has no value, and `broken` fails the read. */
class FakeDisk {
  readonly rounds: string[][] = []
  readonly #release: (() => void)[] = []

  readonly readMany = async (keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> => {
    const names = keys.map(String)
    this.rounds.push(names)
    await new Promise<void>((resolve) => this.#release.push(resolve))
    if (names.includes('broken')) throw new Error('block checksum mismatch')
    return keys.map((key) => (String(key) === 'missing' ? undefined : key))
  }

  /** Completes rounds as they start, until none is left. */
  async run(): Promise<void> {
    for (let idle = 0; idle < 3;) {
      const release = this.#release.splice(0)
      idle = release.length === 0 ? idle + 1 : 0
      for (const resolve of release) resolve()
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
}

test('reads in one tick share a round, and reads that arrive while two rounds are in flight form the next', async () => {
  const disk = new FakeDisk()
  const batcher = new ReadBatcher(disk.readMany)
  const read = (name: string) => batcher.read([Buffer.from(name)])
  const first = [read('a'), read('missing')]
  await Promise.resolve()
  const second = [read('b')]
  await Promise.resolve()
  const third = [read('c'), read('d')]
  await Promise.resolve()
  third.push(read('e'))
  assert.equal(batcher.depth, 3)
  await disk.run()
  assert.deepEqual(disk.rounds, [['a', 'missing'], ['b'], ['c', 'd', 'e']])
  const values = await Promise.all([...first, ...second, ...third])
  assert.deepEqual(
    values.map(([value]) => value?.toString()),
    ['a', undefined, 'b', 'c', 'd', 'e'],
  )
  assert.equal(batcher.depth, 0)
})

test('a corrupt block fails only the reads of its own keys', async () => {
  const disk = new FakeDisk()
  const batcher = new ReadBatcher(disk.readMany)
  const reads = Promise.allSettled(['a', 'broken', 'c'].map((name) => batcher.read([Buffer.from(name)])))
  await disk.run()
  const outcomes = (await reads).map((outcome) => (outcome.status === 'fulfilled' ? String(outcome.value) : 'failed'))
  assert.deepEqual(outcomes, ['a', 'failed', 'c'])
})

test('the size of a round is limited, and each read gets its own values in order', async () => {
  const disk = new FakeDisk()
  const batcher = new ReadBatcher(disk.readMany)
  const keys = Array.from({ length: 400 }, (_, i) => Buffer.from(`k${i}`))
  const groups = [keys.slice(0, 300), keys.slice(300, 320), keys.slice(320)]
  const reads = Promise.all(groups.map((group) => batcher.read(group)))
  await disk.run()
  assert.deepEqual(await reads, groups)
  assert.deepEqual(
    disk.rounds.map((round) => round.length),
    [128, 128, 64, 80],
  )
})
