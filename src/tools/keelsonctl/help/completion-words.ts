/** Describes the commands for shell completion: what may follow at each position of a command line. */

import { bool, type FlagSpecs } from '../../../platform/command-line/flags.ts'
import type { Command, Group } from '../shared/command.ts'
import { globalFlags } from '../shared/global-flags.ts'
import type { Program } from '../shared/program.ts'

/** The completions available after one command path. */
export interface PathCompletions {
  /** The preceding words without flags, such as `lease grant`. Empty at the start of the line. */
  readonly path: string
  readonly commands: readonly { readonly name: string; readonly summary: string }[]
  readonly choices: readonly string[]
  readonly takesFile: boolean
  /** The command's own flags, excluding global flags. */
  readonly flags: readonly FlagCompletion[]
}

export interface FlagCompletion {
  /** Without dashes. */
  readonly name: string
  readonly short: string | undefined
  readonly help: string
  readonly takesValue: boolean
  readonly choices: readonly string[]
  readonly isFile: boolean
}

export interface CompletionWords {
  readonly paths: readonly PathCompletions[]
  /** Flags that every command has. */
  readonly globals: readonly FlagCompletion[]
}

export function collectCompletionWords(program: Program): CompletionWords {
  const entries = program.sections.flatMap((section) => section.entries)
  const paths = [groupWords('', entries), ...entries.flatMap((entry) => entryWords(entry))]
  return { paths, globals: flagCompletions({ ...globalFlags, help: bool('show help', false, 'h') }) }
}

function entryWords(entry: Command | Group): PathCompletions[] {
  if ('run' in entry) return [commandWords(entry.name, entry)]
  const commands = entry.commands.map((each) => commandWords(`${entry.name} ${each.name}`, each))
  return [groupWords(entry.name, entry.commands), ...commands]
}

function groupWords(path: string, entries: readonly (Command | Group)[]): PathCompletions {
  const commands = entries.map(({ name, summary }) => ({ name, summary }))
  return { path, commands, choices: [], takesFile: false, flags: [] }
}

function commandWords(path: string, { flags, choices = [], takesFile = false }: Command): PathCompletions {
  return { path, commands: [], choices, takesFile, flags: flagCompletions(flags) }
}

function flagCompletions(specs: FlagSpecs): FlagCompletion[] {
  return Object.entries(specs).map(([name, { short, help, typeName, choices = [], isFile = false }]) => {
    return { name, short, help, takesValue: typeName !== '', choices, isFile }
  })
}

/** The spellings of a flag, such as `--write-out` and `-w`. */
export function flagSpellings({ name, short }: FlagCompletion): string[] {
  return short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`]
}

/** Single-quotes a string for bash and zsh. */
export function shellQuote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`
}
