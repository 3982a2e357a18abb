import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Archive, segmentName } from './archive.ts'
import { ArchiveInUse, ChainWriter } from './chain-writer.ts'
import type { SegmentHeader } from './segment.ts'

const header: SegmentHeader = {
  clusterId: '1',
  revision: 1,
  lastRowDigest: '',
  compactRevision: 0,
  authVersion: '',
  timeMs: 0,
  generation: 1,
  number: 0,
  previous: '',
  base: 'base',
  history: 1,
  sealed: false,
}

function scene() {
  const objects = new Map<string, Buffer>([[segmentName(1, 0), Buffer.alloc(0)]])
  const store = { losesResponses: false }
  const archive = {
    exists: async (name: string) => objects.has(name),
    read: async (name: string) => objects.get(name),
    create: async (name: string, bytes: Buffer) => {
      if (objects.has(name)) return false
      objects.set(name, bytes)
      if (store.losesResponses) throw new Error('no response')
      return true
    },
  }
  const writer = new ChainWriter(
    archive as Archive,
    { header, digest: '00' },
    { wallMs: () => 0, monotonicMs: () => 0 },
  )
  const add = (revision: number, bytes = 1): void =>
    writer.add({ state: { leases: ['1'.repeat(bytes)] } }, { ...header, revision })
  return { objects, store, writer, add }
}

test('a segment counts as stored only once the store has confirmed it, and a retry continues the chain', async () => {
  const { objects, store, writer, add } = scene()
  for (const revision of [2, 3]) {
    add(revision)
    writer.cutSegment()
  }
  add(4)
  store.losesResponses = true
  await assert.rejects(writer.flush(), /no response/)
  assert.equal(writer.stored.revision, 1)
  store.losesResponses = false
  await writer.flush()
  assert.deepEqual([writer.stored.number, writer.stored.revision, writer.position.revision], [2, 3, 4])
  assert.equal(writer.stored.previous, objects.get(segmentName(1, 1))?.subarray(-32).toString('hex'))
})

test('a segment is cut at 8 MiB, and the next one starts empty', async () => {
  const { writer, add } = scene()
  add(2, 8 << 20)
  assert.deepEqual([writer.hasRecords, writer.hasQueuedSegments], [false, true])
  await writer.flush()
  add(3)
  assert.deepEqual([writer.hasRecords, writer.hasQueuedSegments], [true, false])
})

test('a writer stops if another one has written the next segment or removed the last', async () => {
  const overtaken = scene()
  const removed = scene()
  overtaken.objects.set(segmentName(1, 1), Buffer.from('other'))
  removed.objects.clear()
  for (const { writer } of [overtaken, removed]) {
    writer.cutSegment()
    await assert.rejects(writer.flush(), ArchiveInUse)
  }
})
