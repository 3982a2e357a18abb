/** The start of a command that a message advises. Pasted without these flags, it could address a release of the same name elsewhere. */
import { quoteShellWord } from '../../../base/shell-word.ts'
import type { GlobalValues } from '../shared/global-flags.ts'

export interface CommandPrefixes {
  readonly kubectl: string
  readonly plugin: string
}

export function formatCommandPrefixes(
  { kubeconfig, context, release }: GlobalValues,
  namespace: string,
): CommandPrefixes {
  const format = (flags: Record<string, string>): string =>
    Object.entries(flags)
      .map(([flag, value]) => (value === '' ? '' : ` --${flag} ${quoteShellWord(value)}`))
      .join('')
  const selection = `-n ${quoteShellWord(namespace)}${format({ kubeconfig, context })}`
  return { kubectl: `kubectl ${selection}`, plugin: `kubectl keelson ${selection}${format({ release })}` }
}
