/** A program whose commands are not imported yet. Importing all of them would add a fifth to the CPU time of a `get`. */
import type { Command, Group } from './command.ts'
import type { Program } from './program.ts'

interface LazySection {
  readonly title: string
  /** By the name of the command or group. */
  readonly loaders: Readonly<Record<string, () => Promise<Command | Group>>>
}

export interface LazyProgram extends Omit<Program, 'sections'> {
  readonly sections: readonly LazySection[]
}

/** The names of the top-level commands and groups, without aliases. */
export function listCommandNames({ sections }: LazyProgram): string[] {
  return sections.flatMap(({ loaders }) => Object.keys(loaders))
}

/** Returns the program with only the commands and groups in `names`. */
export async function loadCommands(
  program: LazyProgram,
  names: readonly string[] = listCommandNames(program),
): Promise<Program> {
  const sections = program.sections.map(async ({ title, loaders }) => {
    const selected = Object.entries(loaders).filter(([name]) => names.includes(name))
    return { title, entries: await Promise.all(selected.map(([, load]) => load())) }
  })
  return { ...program, sections: await Promise.all(sections) }
}
