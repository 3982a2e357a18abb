import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import type { Files } from '../../../platform/io/files.ts'
import { writeStreamedFiles } from './file-stream.ts'
import { SnapshotStreamError } from './state-stream.ts'

const MiB = 1024 * 1024

/** Receives files that are named by their position in `sizes`. */
function receive(files: Files, sizes: readonly number[], chunks: readonly Buffer[]): Promise<void> {
  async function* stream(): AsyncGenerator<Buffer> {
    yield* chunks
  }
  const listed = sizes.map((bytes, i) => ({ name: `${i}`, bytes, id: 'a'.repeat(32), from: 0 }))
  return writeStreamedFiles(files, '/next', { listed, chunks: stream() })
}

/** Discards all data, because the simulated disk is slow to store large files. */
function withoutWrites(files: Files): Files {
  return { ...files, open: async (...args) => Object.assign(await files.open(...args), { write: async () => {} }) }
}

test('received files survive a power failure, however they are split into chunks', async () => {
  const chunk = fc.tuple(fc.integer({ min: 1, max: 5_000 }), fc.nat(255))
  await fc.assert(
    fc.property(fc.nat(), fc.array(fc.array(chunk, { maxLength: 3 })), async (seed, drawn) => {
      const disk = new SimulatedDisk(seed)
      const chunks = drawn.map((file) => file.map(([bytes, fill]) => Buffer.alloc(bytes, fill)))
      const contents = chunks.map((file) => Buffer.concat(file))
      await receive(
        disk.start(),
        contents.map(({ length }) => length),
        chunks.flat(),
      )
      // The caller syncs the parent directory.
      await disk.start().syncDirectory('/')
      disk.stop('power')
      for (const [i, content] of contents.entries()) assert.ok(disk.peek(`/next/${i}`).equals(content), `file ${i}`)
    }),
  )
})

test('a large file is synced every 16 MiB and at its end, and each failed sync fails the transfer', async () => {
  const step = Buffer.alloc(16 * MiB)
  const receiveLarge = (disk: SimulatedDisk) =>
    receive(withoutWrites(disk.start()), [32 * MiB + 2], [step, step, Buffer.of(1), Buffer.of(2)])
  const healthy = new SimulatedDisk(0)
  let syncs = 0
  healthy.onOperation = (name) => {
    if (name === 'sync') syncs++
  }
  await receiveLarge(healthy)
  assert.equal(syncs, 3)
  for (let skip = 0; skip < syncs; skip++) {
    const disk = new SimulatedDisk(0)
    disk.fail('sync', 'EIO', { skip })
    await assert.rejects(receiveLarge(disk), { code: 'EIO' }, `sync ${skip}`)
  }
})

test('chunks that are too short, cross the end of a file or follow the last file are rejected', async () => {
  for (const sizes of [[9], [5, 6], [10, 1]]) {
    await assert.rejects(
      receive(
        new SimulatedDisk(0).start(),
        [10],
        sizes.map((bytes) => Buffer.alloc(bytes)),
      ),
      SnapshotStreamError,
    )
  }
})
