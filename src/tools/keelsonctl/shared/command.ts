/** The definition of a command: its name, arguments, flags, help and implementation. */
import type { FlagSpecs, FlagValues } from '../../../platform/command-line/flags.ts'
import type { LazyProgram } from './lazy-program.ts'
import type { Session } from './session.ts'

export interface Invocation<F extends FlagSpecs> {
  /** All commands, for `help` and `completion`. */
  readonly program: LazyProgram
  readonly session: Session
  readonly flags: FlagValues<F>
  readonly args: readonly string[]
  /** The number of `args` before `--`, or undefined if there is no `--`. */
  readonly dashAt: number | undefined
  /** The flags that were set on the command line or through the environment. */
  readonly given: ReadonlySet<string>
}

export interface CommandDefinition<F extends FlagSpecs> {
  readonly name: string
  readonly aliases?: readonly string[]
  /** The usage line shown in help. */
  readonly usage: string
  /** A one-line summary. */
  readonly summary: string
  /** Longer help text that replaces the summary in the command's own help. */
  readonly description?: string
  /** Command lines without the program's name. */
  readonly examples?: readonly string[]
  readonly flags: F
  /** Argument values for shell completion. */
  readonly choices?: readonly string[]
  /** True if the argument is a file path. */
  readonly takesFile?: boolean
  /** Replaces the exit code 1 of errors, for a command that reports a result with that code and no message. */
  readonly errorExitCode?: number
  /** The likely cause of a timeout, if that is not a lost quorum. */
  readonly timeoutCause?: string
  /** etcdctl prints text in every format, so a script that sets `ETCDCTL_WRITE_OUT=json` may read that text. */
  readonly ignoresEtcdctlJson?: boolean
  run(invocation: Invocation<F>): Promise<void>
}

export type Command = CommandDefinition<FlagSpecs>

/** A group of subcommands. */
export interface Group {
  readonly name: string
  readonly summary: string
  readonly commands: readonly Command[]
}

/** Type-checks `run` against the command's own flags, then erases the flag types. */
export function command<const F extends FlagSpecs>(
  definition: Omit<CommandDefinition<F>, 'flags'> & { readonly flags?: F },
): Command {
  // Safe, because `run` only receives values parsed from this definition's flags.
  return { flags: {}, ...definition } as unknown as Command
}
