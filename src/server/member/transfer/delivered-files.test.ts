import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { basename } from 'node:path'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { DeliveredFiles } from './delivered-files.ts'

const chunkBytes = 700
const sent = ['a', 'b'].map((name) => ({ name, id: name.repeat(32), contents: randomBytes(3 * chunkBytes) }))

/** Starts a receiver, and continues the transfer. It breaks after `chunksMax` chunks. */
async function transfer(disk: SimulatedDisk, chunksMax: number): Promise<void> {
  const files = disk.start()
  const delivered = new DeliveredFiles({ files, directory: '/m', clock: new SimulatedClock(), logger: silentLogger })
  await delivered.start()
  const held = await delivered.list()
  const listed = sent.map((file) => {
    return { ...file, bytes: file.contents.length, from: held.find(({ id }) => id === file.id)?.bytes ?? 0 }
  })
  async function* stream(): AsyncGenerator<Buffer> {
    let count = 0
    for (const { contents, from } of listed) {
      for (let at = from; at < contents.length; at += chunkBytes) {
        if (count++ === chunksMax) throw new Error('the connection broke')
        yield contents.subarray(at, at + chunkBytes)
      }
    }
  }
  await files.remove('/m/incoming')
  await delivered.receive('/m/incoming', listed, stream())
}

test('after a power failure at any step of broken transfers, the next transfer yields the right files', async () => {
  for (let step = 1, wasCut = true; wasCut; step++) {
    for (let seed = 0; seed < 10; seed++) {
      const disk = new SimulatedDisk(seed)
      await disk.start().makeDirectory('/m')
      const operation = disk.operations + step
      disk.stopAt = { operation, how: 'power' }
      for (const chunks of [2, 2, 9]) await Promise.allSettled([transfer(disk, chunks)])
      wasCut = disk.operations >= operation
      disk.stopAt = undefined
      await transfer(disk, 9)
      disk.stop('power')
      for (const { name, contents } of sent)
        assert.ok(disk.peek(`/m/incoming/${name}`).equals(contents), `step ${step}`)
    }
  }
})

test('a broken transfer makes its partial file durable before it keeps it', async () => {
  const disk = new SimulatedDisk(0)
  await disk.start().makeDirectory('/m')
  await assert.rejects(transfer(disk, 2), /the connection broke/)
  assert.deepEqual(
    disk.listFiles('/m').map((path) => [basename(path), disk.sizeOf(path), disk.isDurable(path)]),
    [['a'.repeat(32), 2 * chunkBytes, true]],
  )
})
