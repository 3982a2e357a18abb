/** Explains a timeout, whose text from etcd, such as `context deadline exceeded`, names no cause. */

import { quoteShellWord } from '../../../base/shell-word.ts'
import { DialError } from '../../../client/errors.ts'
import { formatGoDuration } from '../../../platform/command-line/go-values.ts'
import { hasReason, type Reason } from '../../../rules/errors.ts'
import type { Command } from './command.ts'
import type { Session } from './session.ts'

const lostQuorum = 'the cluster has no quorum, or is overloaded'

/** Returns undefined unless a timeout or a missing leader is among the causes of `error`. */
export function adviseOnTimeout(
  error: unknown,
  { name, timeoutCause }: Pick<Command, 'name' | 'timeoutCause'>,
  session: Pick<Session, 'globals' | 'connectionFlags'>,
): string | undefined {
  const chain = listChain(error)
  const { globals } = session
  const token = globals['auth-jwt-token'] === '' ? [] : ['--auth-jwt-token=TOKEN']
  const doctor = ['keelsonctl doctor', ...session.connectionFlags().map(quoteShellWord), ...token].join(' ')
  const next = (lead: string): string => (name === 'doctor' ? '' : `\n${lead}, run: ${doctor}`)
  if (chain.some((each) => each instanceof DialError))
    return `Likely cause: the member is down, or its address or the TLS flags are wrong.${next('To check the cluster once a member is reachable')}`
  const explain = (cause: string): string => `Likely cause: ${cause}.${next('To check the cluster')}`
  const has = (...reasons: Reason[]): boolean => chain.some((each) => hasReason(each, ...reasons))
  if (has('NoLeader', 'NoQuorum'))
    return explain('a majority of the members is down, or this member is cut off from it')
  if (has('TimeoutDueToLeaderFail')) return explain('the leader failed during the request')
  if (has('LeaderTransferTimeout')) return explain('the new leader is down, or far behind')
  if (has('TimeoutWaitAppliedIndex')) return explain('the member is far behind the leader')
  if (has('Timeout', 'TimeoutDueToConnectionLost')) return explain(lostQuorum)
  if (!has('DeadlineExceeded')) return undefined
  return explain(timeoutCause ?? `${lostQuorum} (--command-timeout is ${formatGoDuration(globals['command-timeout'])})`)
}

/** For the output of a pod, whose connection flags would not work on the reader's machine. */
export function removeTimeoutAdvice(output: string): string {
  return output.replace(/^Likely cause: .*/ms, '')
}

function listChain(error: unknown): Error[] {
  return error instanceof Error ? [error, ...listChain(error.cause)] : []
}
