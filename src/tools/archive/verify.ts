/** Reads a whole archive, and reports what can be restored and what is damaged. */
import { digestBytes } from '../../client/snapshot.ts'
import { hashSnapshot } from '../backup/snapshot-store.ts'
import { showProgress } from '../command-line/progress.ts'
import { type Archive, ArchiveDamaged, type Generation, parseFileName, segmentName } from './archive.ts'
import { type GenerationExtent, readChain, withLastRestorablePoint } from './chain.ts'
import type { SegmentHeader } from './segment.ts'

export async function verifyArchive(
  archive: Archive,
): Promise<{ readonly extents: GenerationExtent[]; readonly damage: ArchiveDamaged[] }> {
  const { generations, names } = await archive.list()
  const extents: GenerationExtent[] = []
  const damage = names
    .filter((name) => /^\d{8}-.*\.seg/.test(name) && parseFileName(name) === undefined)
    .map((name) =>
      archive.damageError(name, 'is a duplicate or has been renamed, and is ignored. Remove it or restore its name'),
    )
  for (const [index, generation] of generations.entries()) {
    const next = generations[index + 1]
    let first: SegmentHeader | undefined
    let last: SegmentHeader | undefined
    try {
      for await (const { header } of readWithProgress(archive, generation)) {
        if (first === undefined) await verifyBase(archive, header, names)
        first ??= header
        last = header
      }
      if (next !== undefined && last?.sealed === false) {
        throw withLastRestorablePoint(
          archive.damageError(segmentName(generation.id, last.number + 1), 'is missing'),
          last,
        )
      }
    } catch (error) {
      if (!(error instanceof ArchiveDamaged)) throw error
      damage.push(error)
    }
    if (first !== undefined) extents.push({ generation, first, last })
    if (next !== undefined && next.id !== generation.id + 1) {
      damage.push(archive.damageError(segmentName(generation.id + 1, 0), 'is missing, with the rest of its generation'))
    }
  }
  return { extents, damage }
}

async function* readWithProgress(archive: Archive, generation: Generation): ReturnType<typeof readChain> {
  using progress = showProgress({
    label: `verifying generation ${generation.id}`,
    unit: 'segments',
    total: generation.segments.length,
  })
  for await (const link of readChain(archive, generation)) {
    yield link
    progress.add(1)
  }
}

/** Checks the base against the digest in segment 0, and against the copy of that digest at the end of the base file. */
export async function verifyBase(
  archive: Archive,
  { base, previous }: SegmentHeader,
  names: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  const fail = (problem: string): ArchiveDamaged =>
    withLastRestorablePoint(archive.damageError(base, problem), undefined)
  if (!names.includes(base)) throw fail('is missing')
  const file = await archive.store.open(archive.location + base)
  try {
    const { digest, trailer } = await hashSnapshot(file, file.bytes - digestBytes, signal)
    if (digest !== previous || trailer !== previous) throw fail('is truncated or modified: its checksum does not match')
  } finally {
    await file.close()
  }
}
