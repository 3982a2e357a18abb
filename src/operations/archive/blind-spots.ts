/** Lists the periods within an archive that cannot be restored by time. */
import { type Archive, ArchiveDamaged } from './archive.ts'
import { type GenerationExtent, readHeader } from './chain.ts'
import { mergeOutages } from './outages.ts'
import type { Outage } from './segment.ts'

export interface BlindSpot extends Outage {
  /** The revisions of a gap are lost. Those of the other kinds can be restored by number. */
  readonly kind: 'outage' | 'gap' | 'clock step'
}

/** Reads only the segments that have outages, and needs no identity. */
export async function listBlindSpots(
  archive: Archive,
  extents: readonly GenerationExtent[],
): Promise<{ readonly spots: BlindSpot[]; readonly damage: ArchiveDamaged[] }> {
  const spots: BlindSpot[] = []
  const damage: ArchiveDamaged[] = []
  for (const [index, extent] of extents.entries()) {
    const { first, last } = extent
    const end = extents[index - 1]?.last
    const isContinuous = end?.history === first.history && end.revision >= first.revision
    const coveredUntilMs = isContinuous && end.clockOffsetMs === undefined ? end.timeMs : undefined
    if (end !== undefined && (!isContinuous || (coveredUntilMs ?? first.timeMs) < first.timeMs))
      spots.push({ kind: isContinuous ? 'outage' : 'gap', ...span(end, first) })
    if (last.clockOffsetMs !== undefined) {
      spots.push({ kind: 'clock step', ...span(first, last) })
      continue
    }
    // The previous generation covers the time that this one needed to catch up after its base.
    for (const outage of await readOutages(archive, extent, damage)) {
      const fromMs = Math.max(outage.fromMs, coveredUntilMs ?? 0)
      if (fromMs < outage.toMs) spots.push({ kind: 'outage', ...outage, fromMs })
    }
  }
  return { spots, damage }
}

type Point = { readonly timeMs: number; readonly revision: number }

function span(from: Point, to: Point): Outage {
  return { fromMs: from.timeMs, toMs: to.timeMs, fromRevision: from.revision, toRevision: to.revision }
}

async function readOutages(
  archive: Archive,
  { generation, last }: GenerationExtent,
  damage: ArchiveDamaged[],
): Promise<Outage[]> {
  const outages = [...(last.outages ?? [])]
  for (let number = last.previousOutageSegment; number !== undefined;) {
    const header = await readHeader(archive, generation, number)
    if (header instanceof ArchiveDamaged) {
      damage.push(header)
      break
    }
    outages.push(...(header.outages ?? []))
    number = header.previousOutageSegment
  }
  return mergeOutages(outages)
}
