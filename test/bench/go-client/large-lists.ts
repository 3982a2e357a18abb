/** Four situations of `compare` in which lists of over 1 MiB saturate the members. */
import { defined } from '../../../src/base/assert.ts'
import { drawSituations } from '../compare/draw.ts'
import { runSituation } from '../compare/run-situation.ts'
import type { Group, Situation } from '../compare/situation.ts'
import { formatDecimal } from '../figures.ts'
import type { Figures, Run } from './run.ts'

const seed = 981_971
/** As `compare --situation` counts them. */
const situationNumbers = [22, 27, 33, 40]

const isList = ({ kind }: Group): boolean => kind === 'paged lists' || kind === 'unpaged lists'

export function largeListSituations(): { readonly title: string; readonly situation: Situation }[] {
  const drawn = drawSituations(seed)
    .take(Math.max(...situationNumbers))
    .filter((_, i) => situationNumbers.includes(i + 1))
  return [...drawn].map((situation) => {
    const { workers, kind, span, valueBytes } = defined(situation.load.find(isList), 'the situation has lists')
    const members = situation.members === 1 ? 'one member' : `${situation.members} members`
    return { title: `${workers} ${kind} of ${formatDecimal((span * valueBytes) / 1e6, 1)} MB on ${members}`, situation }
  })
}

export async function largeLists(run: Run, situation: Situation): Promise<Figures> {
  const { groups, death } = await runSituation(run, situation)
  const figures: Record<string, number> = {}
  for (const { name } of situation.load) figures[`${name}: completed`] = groups[name]?.completed ?? Number.NaN
  const waitsMs = situation.bystanders.map(({ name }) => groups[name]?.longestWaitMs ?? Number.NaN)
  return {
    ...figures,
    'longest wait of a light client, ms': Math.max(...waitsMs),
    'failed requests': Object.values(groups).reduce((sum, { failed }) => sum + failed, 0),
    'runs with a crash': Number(death !== undefined),
  }
}
