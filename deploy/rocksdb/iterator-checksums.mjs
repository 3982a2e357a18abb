/**
 * Makes the iterators of `rocksdb` 5.2.1 verify block checksums, as its point reads do.
 *
 * The binding turns the verification off, and has no option for it. One flipped bit in a row's header can then hide the row from a scan,
 * or abort the process. A checksum inside the row detects neither.
 */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * `store` is the x64 code in `iterator_init` that ends with `movb $0, 0x2c(options)`, where 0x2c is the offset of `ReadOptions::verify_checksums`.
 * The last byte, which is the stored value, is left out. `objdump -d` shows the code after the call to the constructor of `ReadOptions`.
 */
const binaries = {
  glibc: {
    store: '4c896b5045887d2d41c6452c',
    sha256: '27888aa3d9c93eda11a0960141f34bc192d534120889aeda50b6daa84880b239',
  },
  musl: { store: '4d8974245041c6462c', sha256: 'df4d8382d8d2722fd6934a28e9c14ac580d11e21fda373853a6db50af1e6ef77' },
}

/** Returns a copy of a prebuilt Linux binary that differs in that one byte. In any other build, the same code could set another field. */
export function enableChecksumsInBinary(object, libc) {
  const { store, sha256 } = binaries[libc]
  const found = createHash('sha256').update(object).digest('hex')
  if (found !== sha256) {
    throw new Error(
      `the ${libc} binary of the rocksdb package has the SHA-256 ${found} instead of ${sha256}: run npm ci, or update iterator-checksums.mjs for this version`,
    )
  }
  return replaceOnce(object, `${store}00`, `${store}01`, 'hex')
}

export function enableChecksumsInSource(packageDirectory) {
  const path = join(packageDirectory, 'binding.cc')
  writeFileSync(path, withChecksums(readFileSync(path)))
}

/** Returns the edited bytes of `binding.cc`. */
export function withChecksums(source) {
  return replaceOnce(source, 'verify_checksums = false', 'verify_checksums = true')
}

export function replaceOnce(bytes, from, to, encoding = 'utf8') {
  const pattern = Buffer.from(from, encoding)
  const at = bytes.indexOf(pattern)
  if (at < 0 || at !== bytes.lastIndexOf(pattern)) {
    throw new Error(
      `the rocksdb package does not contain "${from}" exactly once: update deploy/rocksdb for this version`,
    )
  }
  return Buffer.concat([bytes.subarray(0, at), Buffer.from(to, encoding), bytes.subarray(at + pattern.length)])
}
