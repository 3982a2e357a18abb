/** Explains a word on the server's command line that is not a flag. It is usually a guess at a subcommand. */
import { redactStrayWord } from '../../base/redact.ts'
import { ConfigError, invalidConfigError } from './config-error.ts'

const flagsFor: Readonly<Record<string, string>> = { help: '--help', version: '--version' }

/** What a user of `keelsonctl`, or of another store, would type first, and the command that does it. */
const clientCommands = new Map([
  ...'put get del txn watch lease member endpoint snapshot doctor user role auth'
    .split(' ')
    .map((word) => [word, word] as const),
  ['set', 'put'],
  ['ls', 'get --prefix --keys-only PREFIX'],
  ['delete', 'del'],
])

/** The exit code and the first sentence are etcd's. Only a command line that starts with the word gets plain text instead of a log line. */
export function strayWordError(argv: readonly string[], index: number): ConfigError {
  const error = `${JSON.stringify(redactStrayWord(argv, index))} is not a valid flag`
  return index === 0 ? new ConfigError(1, `${error}. ${hintFor(argv[0] ?? '')}`) : invalidConfigError(error)
}

function hintFor(word: string): string {
  if (Object.hasOwn(flagsFor, word)) return `Did you mean keelson ${flagsFor[word]}?`
  const command = clientCommands.get(word)
  if (command !== undefined) return `keelson is the server. To use a running one, try keelsonctl ${command}.`
  return 'To start a member, run keelson with only flags, or with none.'
}
