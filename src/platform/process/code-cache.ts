/**
 * The file that holds V8's bytecode for one script.
 *
 * V8 compares only the length of the script, and does not notice damage to the bytecode, so it would run stale code or crash. The file's
 * checksum therefore also covers the script's hash.
 *
 * Layout: | V8's data | workloads, as a JSON array | length of the JSON u32le | CRC-32 u32le |
 */
import { isProtectedFile, isSystemError } from './cache-directory.ts'
import { requireBuiltin } from './require-builtin.ts'

const { readFileSync, renameSync, rmSync, writeFileSync } = requireBuiltin('node:fs')
const { crc32 } = requireBuiltin('node:zlib')

export interface CodeCache {
  readonly data: Buffer
  /** V8 compiles a function at its first call, so a cache has only the functions that these workloads called. */
  readonly workloads: readonly string[]
}

const trailerBytes = 8

/** Also covers the build of Node.js, because V8 does not tell all builds of one version apart. */
export function hashScript(source: Buffer | string): number {
  return crc32(source, crc32(`${process.version} ${process.arch}`))
}

/** Returns undefined if the file is missing, unreadable, damaged, made for another script, or writable by another user. */
export function readCodeCache(path: string, scriptHash: number, uid: number): CodeCache | undefined {
  let file: Buffer
  try {
    if (!isProtectedFile(path, uid)) return undefined
    file = readFileSync(path)
  } catch (error) {
    if (isSystemError(error)) return undefined
    throw error
  }
  const trailerAt = file.length - trailerBytes
  if (trailerAt < 0 || file.readUInt32LE(trailerAt + 4) !== crc32(file.subarray(0, -4), scriptHash)) return undefined
  const workloadsAt = trailerAt - file.readUInt32LE(trailerAt)
  return { data: file.subarray(0, workloadsAt), workloads: JSON.parse(file.toString('utf8', workloadsAt, trailerAt)) }
}

/** Replaces the file atomically, because other processes may read or write it at the same time. */
export function writeCodeCache(path: string, scriptHash: number, { data, workloads }: CodeCache): void {
  const json = Buffer.from(JSON.stringify(workloads))
  const file = Buffer.concat([data, json, Buffer.alloc(trailerBytes)])
  file.writeUInt32LE(json.length, file.length - trailerBytes)
  file.writeUInt32LE(crc32(file.subarray(0, -4), scriptHash), file.length - 4)
  const temporary = `${path}.${process.pid}`
  try {
    writeFileSync(temporary, file, { mode: 0o644 })
    renameSync(temporary, path)
  } finally {
    rmSync(temporary, { force: true })
  }
}
