/**
 * Runs scenario files for configuration changes.
 *
 *   simple                        a change without a joint configuration
 *   enter-joint autoleave=true    enter a joint configuration
 *   leave-joint                   leave it
 *
 * The input lists steps: `v1` voter, `l2` learner, `r3` remove, `u4` update. The output is the configuration and each
 * member's progress. The last index grows by one per command, so `next` shows when a member was added.
 */
import { Changer, type ConfChangeResult } from '../../src/consensus/raft/conf-change.ts'
import type { ConfChangeSingle, ConfChangeType } from '../../src/consensus/raft/conf-state.ts'
import { ProgressTracker } from '../../src/consensus/raft/tracker.ts'
import type { Stanza } from './datadriven.ts'
import { describeConfig, describeProgressMap } from './describe-config.ts'
import { runStanzas } from './run-stanzas.ts'

const stepTypes: Record<string, ConfChangeType> = {
  v: 'addNode',
  l: 'addLearnerNode',
  r: 'removeNode',
  u: 'updateNode',
}

/** @returns one message per failed stanza */
export function runConfChangeFile(path: string): string[] {
  const tracker = new ProgressTracker({ messagesMax: 10, bytesMax: 0 })
  let lastIndex = 0
  return runStanzas(path, (stanza) => runCommand(stanza, tracker, lastIndex++))
}

function runCommand(stanza: Stanza, tracker: ProgressTracker, lastIndex: number): string {
  const changes = parseSteps(stanza.input)
  if (typeof changes === 'string') return changes
  const changed = change(stanza, new Changer(tracker, lastIndex), changes)
  if ('error' in changed) return changed.error
  tracker.install(changed)
  return `${describeConfig(tracker.config)}\n${describeProgressMap(tracker.progress)}`
}

function change({ command, args }: Stanza, changer: Changer, changes: ConfChangeSingle[]): ConfChangeResult {
  switch (command) {
    case 'simple':
      return changer.simple(changes)
    case 'enter-joint':
      return changer.enterJoint(
        ['1', 't', 'T', 'true', 'TRUE', 'True'].includes(args.value('autoleave') ?? ''),
        changes,
      )
    case 'leave-joint':
      return changes.length > 0 ? { error: 'this command takes no input' } : changer.leaveJoint()
    default:
      return { error: 'unknown command' }
  }
}

/** Returns the parsed steps, or an error message. */
function parseSteps(input: string): ConfChangeSingle[] | string {
  const changes: ConfChangeSingle[] = []
  for (const token of input === '' ? [] : input.split(' ')) {
    if (token.length < 2) return `unknown token ${token}`
    const type = stepTypes[token.slice(0, 1)]
    if (type === undefined) return `unknown input: ${token}`
    const digits = token.slice(1)
    if (!/^\d+$/.test(digits)) return `strconv.ParseUint: parsing ${JSON.stringify(digits)}: invalid syntax`
    changes.push({ type, nodeId: BigInt(digits) })
  }
  return changes
}
