// @ts-check
/** Records which package-lock.json was installed into node_modules. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

const stamp = new URL('../node_modules/.keelson-setup', import.meta.url)

function lockDigest() {
  return createHash('sha256')
    .update(readFileSync(new URL('../package-lock.json', import.meta.url)))
    .digest('hex')
}

/** @returns {boolean} */
export function isLockInstalled() {
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === lockDigest()
}

export function markLockInstalled() {
  writeFileSync(stamp, lockDigest())
}
