/** Reads a whole archive, and reports what can be restored and what is damaged. */
import { showProgress } from '../../platform/command-line/progress.ts'
import { ownsGeneration } from '../lineage/ownership.ts'
import {
  type Archive,
  ArchiveDamaged,
  type Generation,
  generationPrefix,
  parseFileName,
  StoreUnavailable,
  segmentName,
  toListing,
} from './archive.ts'
import { verifyBase } from './base-file.ts'
import { type GenerationExtent, readChain, readHeader, withLastRestorablePoint } from './chain.ts'
import { Inventory } from './inventory.ts'
import { SegmentPrefetcher } from './prefetch.ts'
import type { SegmentHeader } from './segment.ts'

export interface Verification {
  /** The part of each generation that can be restored. */
  readonly extents: GenerationExtent[]
  readonly damage: ArchiveDamaged[]
}

/**
 * Encrypted files are checked against their checksums, and segments are also decrypted if the archive has identities.
 * The archiver may write and delete files meanwhile.
 * @throws IdentityNeeded if the archive has identities, and none matches
 */
export async function verifyArchive(archive: Archive, signal?: AbortSignal): Promise<Verification> {
  const inventory = await Inventory.take(archive)
  const extents: GenerationExtent[] = []
  const damage: ArchiveDamaged[] = []
  async function* listWithSuccessors(): AsyncGenerator<readonly [Generation, Generation?]> {
    let previous: Generation | undefined
    for (const id of inventory.ids) {
      const { generations, names } = toListing([await inventory.listFiles(id)])
      damage.push(...findRenamedSegments(archive, names))
      for (const generation of generations) {
        if (previous !== undefined) yield [previous, generation]
        previous = generation
      }
    }
    if (previous !== undefined) yield [previous]
  }
  for await (const [generation, next] of listWithSuccessors()) {
    const options = { mustBeSealed: next !== undefined, signal }
    let result = await verifyGeneration(archive, generation, options)
    if (result.damage.length > 0) {
      // The generation may have been deleted since the listing, or sealed during it.
      const current = await listAgain(archive, generation)
      if (current === undefined) continue
      if (current.segments.length !== generation.segments.length)
        result = await verifyGeneration(archive, current, options)
    }
    extents.push(...result.extents)
    damage.push(...result.damage)
    if (next !== undefined && next.id !== generation.id + 1 && !(await isOtherHistory(archive, generation, next))) {
      // Retention deletes in ascending order, and may have overtaken the verification.
      if ((await listAgain(archive, generation)) === undefined) continue
      damage.push(archive.damageError(segmentName(generation.id + 1, 0), 'is missing, with the rest of its generation'))
    }
  }
  return { extents, damage }
}

async function listAgain(archive: Archive, { id }: Generation): Promise<Generation | undefined> {
  return toListing(await archive.listFiles(generationPrefix(id))).generations[0]
}

function findRenamedSegments(archive: Archive, names: readonly string[]): ArchiveDamaged[] {
  return names
    .filter((name) => name.includes('.seg') && parseFileName(name) === undefined)
    .map((name) =>
      archive.damageError(name, 'is a duplicate or has been renamed, and is ignored. Remove it or restore its name'),
    )
}

/** Retention can keep the generations of another history while later generations expire. */
async function isOtherHistory(archive: Archive, one: Generation, other: Generation): Promise<boolean> {
  const a = await readHeader(archive, one, 0)
  const b = await readHeader(archive, other, 0)
  for (const header of [a, b]) if (header instanceof StoreUnavailable) throw header
  if (a instanceof ArchiveDamaged || b instanceof ArchiveDamaged) return false
  const last = await readHeader(archive, one, one.segments.at(-1) ?? 0)
  if (last instanceof StoreUnavailable) throw last
  const logEnd = last instanceof ArchiveDamaged ? undefined : last.logEnd
  return !ownsGeneration(b, { ...a, logEnd, isAbandoned: b.abandoned?.includes(a.history) === true }, {})
}

/** Names every damaged file of the generation, not only the first. */
export async function verifyGeneration(
  archive: Archive,
  generation: Generation,
  { mustBeSealed = false, signal }: { readonly mustBeSealed?: boolean; readonly signal?: AbortSignal | undefined },
): Promise<Verification> {
  const { id, segments } = generation
  using progress = showProgress({ label: `verifying generation ${id}`, unit: 'segments', total: segments.length })
  const damage: ArchiveDamaged[] = []
  let first: SegmentHeader | undefined
  let last: SegmentHeader | undefined
  let unread = segments
  try {
    for await (const { header } of readChain(archive, generation, { allowEncrypted: true })) {
      signal?.throwIfAborted()
      if (first === undefined) await verifyBase(archive, header, signal)
      first ??= header
      last = header
      progress.add(1)
    }
    unread = []
    if (mustBeSealed && last?.sealed === false)
      throw withLastRestorablePoint(archive.damageError(segmentName(id, last.number + 1), 'is missing'), last)
  } catch (error) {
    if (!(error instanceof ArchiveDamaged)) throw error
    damage.push(error)
  }
  const from = last === undefined ? 1 : last.number + 2
  await using prefetcher = new SegmentPrefetcher(generation, from, (name) => archive.read(name))
  for (const number of unread.filter((number) => number >= from)) {
    signal?.throwIfAborted()
    if (damage.at(-1) instanceof StoreUnavailable) break
    const header = await readHeader(archive, generation, number, prefetcher.read)
    if (header instanceof ArchiveDamaged) damage.push(header)
    progress.add(1)
  }
  return {
    extents: first === undefined || last === undefined ? [] : [{ generation: { id, segments }, first, last }],
    damage,
  }
}
