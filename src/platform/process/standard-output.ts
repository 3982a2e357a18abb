import { fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'

const descriptor = 1

/** Returns standard output. `process.stdout` ignores a short write to a file, so a full disk could cut the last output without an error. */
export function openStandardOutput(): Writable {
  if (!fstatSync(descriptor).isFile()) return process.stdout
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
