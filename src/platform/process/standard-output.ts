import { fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'

const descriptor = 1

/**
 * Returns standard output. For a file or a device, that is not `process.stdout`, which ignores a short write, and discards what is
 * written to a block device. A full disk could then cut the output without an error.
 */
export function openStandardOutput(): Writable {
  const stats = fstatSync(descriptor)
  if (stats.isFIFO() || stats.isSocket() || process.stdout.isTTY) return process.stdout
  return new Writable({
    write(chunk: Buffer, _encoding, done) {
      try {
        writeFileSync(descriptor, chunk)
        done()
      } catch (error) {
        done(error as Error)
      }
    },
  })
}
