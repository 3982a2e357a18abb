/** The step that precedes `--join` where the cluster admits only added members. The server and the console both print it. */
import { quoteShellWord } from '../base/shell-word.ts'

/** A learner does not count towards the quorum, so the command is safe for a cluster of one member too. */
export function formatMemberAddCommand(
  name: string,
  peerUrls: readonly string[],
  connectionFlags: readonly string[] = [],
): string {
  const flags = ['--learner', `--peer-urls=${peerUrls.join()}`, ...connectionFlags]
    .map((flag) => quoteShellWord(flag))
    .join(' ')
  const words = name.startsWith('-') ? `${flags} -- ${quoteShellWord(name)}` : `${quoteShellWord(name)} ${flags}`
  return `keelsonctl member add ${words}`
}
