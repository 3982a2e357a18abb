/** Explains a word on the server's command line that is not a flag. It is usually a guess at a subcommand. */
import { ConfigError, invalidConfigError } from './config-error.ts'

const flagsFor: Readonly<Record<string, string>> = { help: '--help', version: '--version' }

/** What a user of another store, or of `keelsonctl`, would type first. */
const clientWords = 'put get del txn watch lease member endpoint snapshot doctor user role auth set ls delete'.split(
  ' ',
)

/** The exit code and the first sentence are etcd's. Only a command line that starts with the word gets plain text instead of a log line. */
export function strayWordError(word: string, argv: readonly string[]): ConfigError {
  const error = `${JSON.stringify(word)} is not a valid flag`
  return word === argv[0] ? new ConfigError(1, `${error}. ${hintFor(word)}`) : invalidConfigError(error)
}

function hintFor(word: string): string {
  if (Object.hasOwn(flagsFor, word)) return `Did you mean keelson ${flagsFor[word]}?`
  if (clientWords.includes(word)) return `keelson is the server. To use a running one, try keelsonctl ${word}.`
  return 'To start a member, run keelson with only flags, or with none.'
}
