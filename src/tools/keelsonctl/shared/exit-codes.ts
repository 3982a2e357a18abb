/** What each exit code means, for `keelsonctl options` and the command reference. A code without a row does not compile. */
import { ExitCode } from '../../../platform/command-line/failure.ts'

/** The shell's codes for SIGINT and SIGTERM, which `Interrupt` returns. */
type SignalCode = 130 | 143

const meanings: Readonly<Record<0 | ExitCode | SignalCode, string>> = {
  0: 'Success',
  [ExitCode.Error]:
    "A server or network error, an unhealthy endpoint, diverged data in 'replica status', or an unknown command or flag",
  [ExitCode.BadConnection]:
    "No endpoint, rejected credentials, or a failed 'lease timetolive', 'lease list' or 'lease keep-alive --once'",
  [ExitCode.InvalidInput]: "Invalid input on stdin, or a file that 'import' or 'access' cannot read",
  [ExitCode.BadFeature]:
    'An unknown output format, sort order or consistency level, or an endpoint that does not support the command',
  [ExitCode.Interrupted]:
    "The server canceled a watch, a snapshot could not be saved, or 'backup' or 'restore' was interrupted",
  [ExitCode.BadArguments]: 'Invalid arguments',
  130: "Ctrl-C interrupted a long command, such as 'snapshot save' or 'make-mirror'",
  143: 'SIGTERM interrupted such a command',
}

/** One line for each exit code, in ascending order, and the commands that differ. */
export function describeExitCodes(): string {
  const rows = Object.entries(meanings).map(([code, meaning]) => `  ${code.padStart(3)}  ${meaning}\n`)
  return `${rows.join('')}\nThe commands 'doctor', 'access diff' and 'lock' have codes of their own, which their help gives.\n`
}
