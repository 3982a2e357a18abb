/**
 * The file in which a large revert keeps the old keys, so that neither a compaction nor an interruption can lose them.
 *
 * Invariants:
 *  1. A file under its final name is complete and synced, and has every key of the prefix at the revision.
 *  2. A file is used only for the timeline, the namespace, the prefix and the revision that it was made for.
 *  3. No file is overwritten. Only the revert that has used a file removes it.
 *
 * The name is `revert-REVISION-SCOPE-RANDOM.keys`, where SCOPE is a hash of what invariant 2 lists. The two sides of a disk's
 * rollback have the same scope, and the position in the file tells them apart.
 *
 * The file consists of frames: | length u32le | crc32c u32le | payload |. The first payload is the cluster's position as
 * JSON, each further one is a page of keys as a `RangeResponse`, and the last is empty.
 */
import { createHash, randomBytes } from 'node:crypto'
import { access, constants, statfs } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { dirname, isAbsolute, join } from 'node:path'
import { crc32c } from '../../base/crc32c.ts'
import { errorMessage } from '../../base/error-message.ts'
import { RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { errorCode } from '../../platform/io/files.ts'
import { isInImage } from '../../platform/io/in-image.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { haveForked } from '../lineage/forks.ts'
import type { Writer } from '../lineage/records.ts'
import type { Cluster, Revert } from './model.ts'
import type { KeyPages } from './plan-from-keys.ts'

export interface CopyContext {
  readonly cluster: Cluster
  readonly environment: NodeJS.ProcessEnv
  /** Identifies the cluster's history, and how far it has come. */
  readPosition(): Promise<Writer>
  notify(text: string): void
}

const frameHeaderBytes = 8
const completeSuffix = '.keys'
const partialSuffix = '.partial'
/** The types of statfs(2). */
const fileSystems = { tmpfs: 0x0102_1994, ramfs: 0x8584_58f6, overlay: 0x794c_7630 }

/** The copies of one revert. */
export class RevertCopies {
  readonly directory: string
  readonly #context: CopyContext
  readonly #target: Revert

  constructor(context: CopyContext, target: Revert) {
    this.#context = context
    this.#target = target
    this.directory = findDirectory(context.environment)
  }

  /** Returns the path of the copy that an earlier run has left. */
  async find(): Promise<string | undefined> {
    const start = `revert-${this.#target.revision}-`
    const names = (await this.#list()).filter((name) => name.startsWith(start) && name.endsWith(completeSuffix))
    if (names.length === 0) return undefined
    const { stem, position } = await this.#identify()
    for (const name of names.filter((each) => each.startsWith(stem))) {
      const path = join(this.directory, name)
      if (!haveForked(await readPosition(path), position)) return path
      this.#context.notify(`Warning: ${path} is not used, because the cluster's data has been rolled back since.`)
    }
    return undefined
  }

  /** Returns why a copy could not be written, or would not outlast a restart of the machine or the container. */
  async findProblem(): Promise<string | undefined> {
    try {
      let existing = this.directory
      while ((await realFiles.stat(existing)) === undefined) existing = dirname(existing)
      await access(existing, constants.W_OK)
      const { type } = await statfs(existing)
      if (type === fileSystems.tmpfs || type === fileSystems.ramfs) return 'it is in memory'
      return isInImage && type === fileSystems.overlay ? 'it is not on a volume' : undefined
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      return errorMessage(error)
    }
  }

  /** Returns the path once the copy is durable. */
  async save(pages: KeyPages): Promise<string> {
    await realFiles.makeDirectory(this.directory)
    const { stem, position } = await this.#identify()
    // A run that was killed before its copy was complete has written no key.
    for (const name of await this.#list())
      if (name.startsWith(stem) && name.endsWith(partialSuffix)) await realFiles.remove(join(this.directory, name))
    const base = join(this.directory, stem + randomBytes(4).toString('hex'))
    try {
      await writeCopy(base + partialSuffix, position, pages)
      await realFiles.rename(base + partialSuffix, base + completeSuffix)
    } finally {
      await realFiles.remove(base + partialSuffix)
    }
    await realFiles.syncDirectory(this.directory)
    return base + completeSuffix
  }

  async #list(): Promise<string[]> {
    try {
      return await realFiles.list(this.directory)
    } catch (error) {
      if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(errorCode(error) ?? '')) return []
      throw error
    }
  }

  /** Returns the start of a copy's name, and how far the cluster's log has come. */
  async #identify(): Promise<{ stem: string; position: Writer }> {
    const { key, prefix, revision } = this.#target
    const position = await this.#context.readPosition()
    // Unlike the preview of the revert, that of an empty import works after a compaction.
    const edit = { case: 'import', value: { entries: [] } } as const
    const { isNamespaced, namespaceHash } = await this.#context.cluster.preview({ edit })
    const namespace = isNamespaced ? namespaceHash : ''
    const scope = JSON.stringify([position.clusterId, position.origin?.id, namespace, key, prefix])
    return { stem: `revert-${revision}-${createHash('sha256').update(scope).digest('hex').slice(0, 32)}-`, position }
  }
}

/**
 * Follows the XDG Base Directory Specification, which ignores a relative path. An empty or relative `HOME` is ignored too,
 * because the copy would land in the working directory, where a run from another directory does not find it.
 */
export function findDirectory({ XDG_STATE_HOME: state = '', HOME: home = '' }: NodeJS.ProcessEnv): string {
  if (isAbsolute(state)) return join(state, 'keelson')
  try {
    return join(isAbsolute(home) ? home : userInfo().homedir, '.local', 'state', 'keelson')
  } catch (error) {
    // A container's user may have no entry in /etc/passwd. Container runtimes then use the root directory as its home.
    if (errorCode(error) === undefined) throw error
    return '/.local/state/keelson'
  }
}

async function writeCopy(path: string, position: Writer, pages: KeyPages): Promise<void> {
  using progress = showProgress({ label: 'copying the old values', unit: 'keys' })
  const file = await realFiles.open(path, { mode: 'create' })
  let offset = 0
  const append = async (payload: Buffer): Promise<void> => {
    const header = Buffer.alloc(frameHeaderBytes)
    header.writeUInt32LE(payload.length, 0)
    header.writeUInt32LE(checksum(header, payload), 4)
    await file.write([header, payload], offset)
    offset += header.length + payload.length
  }
  try {
    await append(Buffer.from(JSON.stringify(position)))
    for await (const kvs of pages) {
      await append(RangeResponse.encode({ kvs }))
      progress.add(kvs.length)
    }
    await append(Buffer.alloc(0))
    await file.sync()
  } finally {
    await file.close()
  }
}

/** It covers the length too, so that a run of zeros is not taken for the last frame. */
function checksum(header: Buffer, payload: Buffer): number {
  return crc32c(payload, crc32c(header.subarray(0, 4)))
}

/** @throws Failure if the copy is damaged */
export async function* readCopy(path: string): KeyPages {
  let isPosition = true
  for await (const payload of readFrames(path)) {
    if (!isPosition) yield RangeResponse.decode(payload).kvs
    isPosition = false
  }
}

async function readPosition(path: string): Promise<Writer> {
  for await (const payload of readFrames(path)) return JSON.parse(payload.toString())
  throw damaged(path, 0)
}

async function* readFrames(path: string): AsyncGenerator<Buffer> {
  const { bytes = 0 } = (await realFiles.stat(path)) ?? {}
  const file = await realFiles.open(path, { mode: 'read' })
  const read = async (position: number, length: number): Promise<Buffer> => {
    const buffer = Buffer.allocUnsafe(length)
    return buffer.subarray(0, await file.read(buffer, position))
  }
  try {
    for (let offset = 0; ;) {
      const header = await read(offset, frameHeaderBytes)
      const start = offset + frameHeaderBytes
      if (start > bytes || start + header.readUInt32LE(0) > bytes) throw damaged(path, offset)
      const payload = await read(start, header.readUInt32LE(0))
      if (checksum(header, payload) !== header.readUInt32LE(4)) throw damaged(path, offset)
      if (payload.length === 0) return
      yield payload
      offset = start + payload.length
    }
  } finally {
    await file.close()
  }
}

function damaged(path: string, offset: number): Failure {
  return new Failure(
    ExitCode.Error,
    `the copy of the old values in ${path} is damaged at offset ${offset}, and nothing was written. Move the file away, and run the command again. If the revision has been compacted, revert from a backup`,
  )
}
