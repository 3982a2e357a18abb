/** The flags for age keys, which the `snapshot` and `archive` commands share. */
import { badArguments } from '../../../platform/command-line/failure.ts'
import { type FlagSpec, list } from '../../../platform/command-line/flags.ts'

export const identity: FlagSpec<readonly string[]> = {
  typeName: 'strings',
  fallback: [],
  help: 'file with the age private key of an encrypted snapshot or archive, or - for stdin; can be repeated',
  isFile: true,
  parse: (path, previous = []) => [...previous, path],
}

/** A value is kept whole, because it may be the text of a recipients file, whose comments can have commas. */
export function recipientFlag(help: string): FlagSpec<readonly string[]> {
  return { ...list(help, []), parse: (text, previous = []) => (text === '' ? previous : [...previous, text]) }
}

/** Returns the checked public keys of `--recipient`, or none if the flag is not given. */
export async function readRecipients(
  flags: { readonly recipient: readonly string[] },
  given: ReadonlySet<string>,
): Promise<readonly string[]> {
  if (!given.has('recipient')) return []
  // An unset variable in a script must not turn encryption off.
  if (flags.recipient.length === 0)
    throw badArguments('--recipient is empty: give an age public key, which begins with age1')
  const { parseRecipients } = await import('../../../operations/backup/age-keys.ts')
  return parseRecipients(flags.recipient)
}
