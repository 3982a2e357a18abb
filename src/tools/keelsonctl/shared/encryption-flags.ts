/** The flags for age keys, which the `snapshot` and `archive` commands share. */
import { badArguments } from '../../../platform/command-line/failure.ts'
import type { FlagSpec } from '../../../platform/command-line/flags.ts'

export const identity: FlagSpec<readonly string[]> = {
  typeName: 'strings',
  fallback: [],
  help: 'file with the age private key of an encrypted snapshot or archive, or - for stdin; can be repeated',
  isFile: true,
  parse: (path, previous = []) => [...previous, path],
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
  return (await import('../../../operations/backup/age-keys.ts')).parseRecipients(flags.recipient)
}
