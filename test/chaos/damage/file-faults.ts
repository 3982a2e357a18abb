/** Draws a file of a data directory of Keelson or etcd, and a fault for it. */
import { closeSync, createReadStream, ftruncateSync, openSync, truncateSync, unlinkSync, writeSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Random } from '../../support/random.ts'

const sectorBytes = 512
const zeros = Buffer.alloc(64 * 1024)

interface FileVersion {
  readonly size: number
  /** The content without its trailing zeros. Both servers preallocate, and a fault in that space would test nothing. */
  readonly used: Buffer
}

/** The files of a directory at one time, by relative path. */
export type DirectoryVersion = ReadonlyMap<string, FileVersion>

interface Target extends FileVersion {
  readonly path: string
  readonly older: readonly FileVersion[]
}

interface Fault {
  suits(target: Target): boolean
  /** Returns a description. */
  inject(target: Target, random: Random): string
}

const hasData = ({ used }: Target): boolean => used.length > 0

const faults: readonly Fault[] = [
  {
    suits: hasData,
    inject: ({ path, used }, random) => {
      const offset = random.below(used.length)
      overwrite(path, offset, Buffer.of(used.readUInt8(offset) ^ (1 << random.below(8))))
      return `flipped bit at ${offset} of ${used.length}`
    },
  },
  {
    suits: hasData,
    inject: ({ path, used }, random) => {
      const offset = random.below(Math.ceil(used.length / sectorBytes)) * sectorBytes
      overwrite(path, offset, zeros.subarray(0, Math.min(sectorBytes, used.length - offset)))
      return `zeroed sector at ${offset} of ${used.length}`
    },
  },
  {
    suits: hasData,
    inject: ({ path, used }, random) => {
      const size = random.below(used.length)
      truncateSync(path, size)
      return `truncation to ${size} of ${used.length}`
    },
  },
  {
    suits: () => true,
    inject: ({ path }) => {
      unlinkSync(path)
      return 'deletion'
    },
  },
  {
    suits: ({ older }) => older.length > 0,
    inject: ({ path, used, older }, random) => {
      const version = random.pick(older)
      overwrite(path, 0, version.used, [version.used.length, version.size])
      return `older version with ${version.used.length} bytes instead of ${used.length}`
    },
  },
]

/** Writes in place, and then sets the file's size to each of `sizes`. */
function overwrite(path: string, offset: number, bytes: Buffer, sizes: readonly number[] = []): void {
  const file = openSync(path, 'r+')
  try {
    writeSync(file, bytes, 0, bytes.length, offset)
    for (const size of sizes) ftruncateSync(file, size)
  } finally {
    closeSync(file)
  }
}

/** Fixed shares keep the two servers comparable, although their numbers of files differ. */
const tenthsByPart = { state: 6, log: 3, other: 1 }
type Part = keyof typeof tenthsByPart
const weightedParts = Object.entries(tenthsByPart).flatMap(([part, tenths]) => Array<Part>(tenths).fill(part as Part))

function partOf(name: string): Part {
  if (name.endsWith('.wal')) return 'log'
  return /^member\/(snap\/db|state\/(CURRENT|MANIFEST-\d+|\d+\.(sst|log)))$/.test(name) ? 'state' : 'other'
}

export interface Damage {
  /** Relative to the data directory. */
  readonly file: string
  readonly fault: string
}

/** Damages one file, in any part unless `only` names one. `history` holds earlier versions of the directory. */
export async function damageRandomFile(
  directory: string,
  history: readonly DirectoryVersion[],
  random: Random,
  only?: Part,
): Promise<Damage> {
  for (;;) {
    const part = only ?? random.pick(weightedParts)
    const fault = random.pick(faults)
    const targets = [...(await readVersion(directory))].flatMap(([file, current]) => {
      const older = history.flatMap((files) => files.get(file) ?? []).filter(({ used }) => !used.equals(current.used))
      const target = { ...current, file, older, path: join(directory, file) }
      return partOf(file) === part && fault.suits(target) ? [target] : []
    })
    if (targets.length === 0) continue
    const target = random.pick(targets)
    const description = await unlessDeleted(async () => fault.inject(target, random))
    if (description !== undefined) return { file: target.file, fault: description }
  }
}

export async function readVersion(directory: string, below = ''): Promise<DirectoryVersion> {
  const files = new Map<string, FileVersion>()
  for (const entry of (await unlessDeleted(() => readdir(join(directory, below), { withFileTypes: true }))) ?? []) {
    const name = join(below, entry.name)
    if (entry.isDirectory()) {
      for (const [path, version] of await readVersion(directory, name)) files.set(path, version)
    } else {
      const version = await unlessDeleted(() => readFileVersion(join(directory, name)))
      if (version !== undefined) files.set(name, version)
    }
  }
  return files
}

/** Stops at the first chunk of zeros, because etcd preallocates 128 MB. */
async function readFileVersion(path: string): Promise<FileVersion> {
  const chunks: Buffer[] = []
  for await (const chunk of createReadStream(path, { highWaterMark: zeros.length })) {
    if (zeros.equals(chunk)) break
    chunks.push(chunk)
  }
  const bytes = Buffer.concat(chunks)
  return { size: (await stat(path)).size, used: bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1) }
}

/** A running member may delete a file at any time. */
export async function unlessDeleted<T>(work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
