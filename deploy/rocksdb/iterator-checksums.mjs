/**
 * Makes the iterators of `rocksdb` 5.2.1 verify block checksums, as its point reads do.
 *
 * The binding turns the verification off, and has no option for it. One flipped bit in a row's header can then hide the row from a scan,
 * or abort the process. A checksum inside the row detects neither.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * The x64 code in `iterator_init` that ends with `movb $0, 0x2c(options)`, where 0x2c is the offset of `ReadOptions::verify_checksums`.
 * The last byte, which is the stored value, is left out. `objdump -d` shows the code after the call to the constructor of `ReadOptions`.
 */
const stores = { glibc: '4c896b5045887d2d41c6452c', musl: '4d8974245041c6462c' }

/** Returns a copy of a prebuilt Linux binary that differs in that one byte. */
export function enableChecksumsInBinary(object, libc) {
  return replaceOnce(object, `${stores[libc]}00`, `${stores[libc]}01`, 'hex')
}

export function enableChecksumsInSource(packageDirectory) {
  const path = join(packageDirectory, 'binding.cc')
  writeFileSync(path, replaceOnce(readFileSync(path), 'verify_checksums = false', 'verify_checksums = true', 'utf8'))
}

function replaceOnce(bytes, from, to, encoding) {
  const pattern = Buffer.from(from, encoding)
  const at = bytes.indexOf(pattern)
  if (at < 0 || at !== bytes.lastIndexOf(pattern)) {
    throw new Error(
      `the rocksdb package does not contain "${from}" exactly once: update iterator-checksums.mjs for this version`,
    )
  }
  return Buffer.concat([bytes.subarray(0, at), Buffer.from(to, encoding), bytes.subarray(at + pattern.length)])
}
