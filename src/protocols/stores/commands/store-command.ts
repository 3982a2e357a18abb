/** Shared definitions for emulating other stores' command lines. */
import { redactArgument } from '../../../base/redact.ts'
import { scanGoFlags } from '../../../platform/command-line/go-flag-scanner.ts'

export interface StoreFlag {
  /** Stands for the flag's value in the help, such as `PORT`. Empty for a boolean flag. */
  readonly placeholder: string
  readonly defaultValue: string
  readonly doc: string
}

export type StoreFlags = Readonly<Record<string, StoreFlag>>

export interface ParsedCommandLine<F extends StoreFlags = StoreFlags> {
  readonly values: Readonly<Record<keyof F, string>>
  /** The positional arguments after the flags. */
  readonly args: readonly string[]
}

export interface StoreCommand<F extends StoreFlags = StoreFlags> {
  /** The name of the emulated store. */
  readonly store: string
  /** The placeholder for the positional argument, such as `DIR`, or '' if there is none. */
  readonly argument: string
  readonly flags: F
  /**
   * Translates the command line to Keelson's flags, named without dashes.
   * @throws StoreUsageError
   */
  translate(given: ParsedCommandLine<F>): Promise<Readonly<Record<string, string>>>
}

export class StoreUsageError extends Error {}

/**
 * Parses flags as Go does: `-id x`, `-id=x` and `--id x` are equivalent, a boolean flag takes a value only after `=`,
 * and the first non-flag argument ends the flags.
 * @throws StoreUsageError
 */
export function parseStoreFlags(words: readonly string[], flags: StoreFlags): ParsedCommandLine {
  const values = Object.fromEntries(Object.entries(flags).map(([name, { defaultValue }]) => [name, defaultValue]))
  const rest = [...words]
  for (const { name, takeValue } of scanGoFlags(rest)) {
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined
    if (flag === undefined) throw new StoreUsageError(`flag provided but not defined: -${redactArgument(name)}`)
    const value = takeValue(flag.placeholder === '')
    if (value === undefined) throw new StoreUsageError(`flag needs an argument: -${name}`)
    if (flag.placeholder === '' && !/^(?:true|false|1|0)$/i.test(value)) {
      throw new StoreUsageError(`invalid value ${JSON.stringify(value)} for -${name}: want true or false`)
    }
    values[name] = flag.placeholder === '' ? String(/^(?:true|1)$/i.test(value)) : value
  }
  return { values, args: rest }
}

export function formatStoreHelp(name: string, { store, argument, flags }: StoreCommand): string {
  const lines = Object.entries(flags).map(([flag, { placeholder, defaultValue, doc }]) => {
    const shown = defaultValue === '' || placeholder === '' ? '' : ` (default ${JSON.stringify(defaultValue)})`
    return `  -${flag}${placeholder === '' ? '' : ` ${placeholder}`}\n        ${doc}${shown}\n`
  })
  const line = `keelson ${name} [flags]${argument === '' ? '' : ` ${argument}`} [-- keelson flags]`
  return `Starts a member with the command line of ${store}.\n\nUsage: ${line}\n\nFlags:\n${lines.join('')}`
}
