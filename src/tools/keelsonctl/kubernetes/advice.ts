/** The commands that messages advise. Pasted without the flags that select the release, they could address one of the same name elsewhere. */
import { quoteShellWord } from '../../../base/shell-word.ts'

/** What a command has resolved at its start. An empty value needs no flag. */
export interface Selection {
  readonly namespace: string
  readonly context: string
  readonly kubeconfig: string
  readonly release: string
}

export interface CommandPrefixes {
  readonly kubectl: string
  readonly plugin: string
}

/** `kept` and `--data-dir` need a member's files, so those commands run in its pod. */
const ownCommand =
  /(?<![\w/-])(?:kubectl keelson|keelsonctl)(?: -n \S+ --release \S+)?(?= (?!kept |snapshot save --data-dir)[a-z])/g
const kubectlCommand =
  /(?<![\w/-])kubectl(?= (?:annotate|cp|delete|describe|edit|events|get|label|logs|patch|rollout|scale)\b)/g

export function formatSelection({ namespace, kubeconfig, context }: Omit<Selection, 'release'>): string {
  return `-n ${quoteShellWord(namespace)}${formatFlag('kubeconfig', kubeconfig)}${formatFlag('context', context)}`
}

/** @param program the name by which the user runs the plugin */
export function formatCommandPrefixes(selection: Selection, program: string): CommandPrefixes {
  const flags = formatSelection(selection)
  return { kubectl: `kubectl ${flags}`, plugin: `${program} ${flags}${formatFlag('release', selection.release)}` }
}

/**
 * Adds the flags to the commands in a text whose author cannot know them, such as the controller or a check of `doctor`.
 * The namespace and release that the controller has named are replaced. A command that starts with other flags is unchanged.
 */
export function qualifyCommands(text: string, { kubectl, plugin }: CommandPrefixes): string {
  return text.replace(ownCommand, () => plugin).replace(kubectlCommand, () => kubectl)
}

function formatFlag(name: string, value: string): string {
  return value === '' ? '' : ` --${name} ${quoteShellWord(value)}`
}
