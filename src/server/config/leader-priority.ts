/** Resolves a member's leader priority from rules that all members share, such as the pods of a StatefulSet. */
import { errorMessage } from '../../base/error-message.ts'
import { type FlagKind, list, uint32 } from './flag-kinds.ts'

export interface PriorityRule {
  readonly subject: 'name' | 'zone'
  readonly value: string
  readonly priority: number
}

export const priorityRules: FlagKind<readonly PriorityRule[]> = {
  typeName: 'list',
  parse: (given) => list.parse(given).map(parseRule),
  show: (rules) => rules.map(({ subject, value, priority }) => `${subject}:${value}=${priority}`).join(','),
}

function parseRule(rule: string): PriorityRule {
  const [, subject, value = '', priority = ''] = /^(\w+):\s*(.+?)\s*=\s*([^=]*)$/.exec(rule) ?? []
  if (subject !== 'name' && subject !== 'zone')
    throw new Error(`${JSON.stringify(rule)} is not a rule\nUse name:NAME=PRIORITY or zone:ZONE=PRIORITY.`)
  try {
    return { subject, value, priority: uint32.parse(priority) }
  } catch (cause) {
    throw new Error(`the priority in ${JSON.stringify(rule)}: ${errorMessage(cause)}`, { cause })
  }
}

interface PriorityValues {
  readonly name: string
  readonly zone: string
  readonly 'leader-priority': number
  readonly 'leader-priority-rules': readonly PriorityRule[]
}

export function resolveLeaderPriority(values: PriorityValues, warn: (message: string) => void): number {
  const rules = values['leader-priority-rules']
  const match = rules.find(({ subject, value }) => values[subject] === value)
  if (match === undefined && values.zone === '' && rules.some(({ subject }) => subject === 'zone'))
    warn('--leader-priority-rules names zones, but --zone is empty: set it, or use rules by name')
  return match?.priority ?? values['leader-priority']
}
