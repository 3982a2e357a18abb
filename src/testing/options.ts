/** Validates the arguments of `TestServer`. Callers may be plain JavaScript, so types are checked at runtime. */
import { inspect } from 'node:util'
import { errorMessage } from '../base/error-message.ts'
import { parseDuration } from '../platform/command-line/go-values.ts'

export interface TestServerOptions {
  /** The size of the cluster, from 1 to 9. Default 1. */
  readonly members?: number | undefined
  /** Further server flags, such as `--max-txn-ops=1000`, except those for names, addresses and storage. */
  readonly flags?: readonly string[] | undefined
  /** Writes the members' logs from this level to stderr. By default nothing is logged. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | undefined
}

export interface CheckedOptions extends TestServerOptions {
  readonly members: number
  readonly flags: readonly string[]
}

const maxMembers = 9
const logLevels = ['debug', 'info', 'warn', 'error']
/** The flags that decide a member's identity, addresses and storage, or that would replace all other flags. */
const reservedFlag =
  /^--?(name|data-dir|wal-dir|storage-engine|config-file|join|managed|discovery.*|listen-.*|.*advertise-.*|initial-cluster.*)(=|$)/

/** @throws TypeError that names the option and its value */
export function checkOptions(options: TestServerOptions): CheckedOptions {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw invalid('options', 'an object such as { members: 3 }', options)
  }
  const { members = 1, flags = [], logLevel, ...others } = options
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw new TypeError(`unknown option ${inspect(unknown)}: use members, flags or logLevel`)
  if (!Number.isInteger(members) || members < 1 || members > maxMembers) {
    throw invalid('members', `a whole number from 1 to ${maxMembers}`, members)
  }
  if (!Array.isArray(flags) || flags.some((flag) => typeof flag !== 'string')) {
    throw invalid('flags', "an array of strings such as ['--max-txn-ops=1000']", flags)
  }
  const reserved = flags.find((flag) => reservedFlag.test(flag))
  if (reserved !== undefined) {
    throw new TypeError(
      `remove ${inspect(reserved)} from flags: a TestServer chooses its own names, addresses and storage`,
    )
  }
  if (logLevel !== undefined && !logLevels.includes(logLevel)) {
    throw invalid('logLevel', `one of ${logLevels.join(', ')}`, logLevel)
  }
  return { members, flags, logLevel }
}

/** Converts a duration such as `'1m30s'`, or a number of milliseconds, to milliseconds. @throws TypeError */
export function toMilliseconds(duration: string | number): number {
  const expected = "a number of milliseconds or a string such as '10s', and not negative"
  let ms = duration
  try {
    if (typeof ms === 'string') ms = parseDuration(ms)
  } catch (cause) {
    throw invalid('duration', `${expected} (${errorMessage(cause)})`, duration)
  }
  if (!Number.isFinite(ms) || ms < 0) throw invalid('duration', expected, duration)
  return ms
}

export function invalid(argument: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${argument} must be ${expected}, but is ${inspect(value)}`)
}
