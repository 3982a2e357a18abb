import { setTimeout as pause } from 'node:timers/promises'
import { hexId } from '../../../base/bytes.ts'
import type { Client } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { ClusterObserver } from '../shared/cluster-observer.ts'
import { command } from '../shared/command.ts'
import { clusterFlag, formatElapsed, resolveTargetEndpoints } from '../shared/endpoints.ts'
import type { Session } from '../shared/session.ts'
import { nextStep } from './rolling.ts'

/** For one poll of all members. Independent of --command-timeout, which may be long enough to hide a hung member. */
const pollTimeoutMs = 5000
const pollIntervalMs = 500

type Outcome = { readonly endpoint: string; readonly took: string; readonly error?: string }

export const defrag = command({
  name: 'defrag',
  usage: 'defrag',
  summary: 'Returns unused disk space to the file system',
  examples: ['defrag --rolling --command-timeout=5m'],
  description: `Reclaims unused disk space on the given endpoints, one at a time.
This may take longer than --command-timeout.

With --rolling, all voting members are defragmented without disrupting clients. Before each member, the command waits up to
--command-timeout for all members to be healthy and caught up. The leader goes last, after transferring leadership. The first
error stops the command. The members' advertised client URLs must be reachable from this machine.`,
  flags: {
    ...clusterFlag,
    rolling: bool('defragment all members one at a time while the others are healthy, the leader last'),
  },
  timeoutCause: 'the defragmentation needs a longer --command-timeout, or the cluster has no quorum',
  ignoresEtcdctlJson: true,
  async run({ session, flags }) {
    const client = await session.client()
    const outcomes: Outcome[] = []
    try {
      if (flags.rolling) await defragmentRolling(session, client, outcomes)
      else await defragmentEach(session, client, await resolveTargetEndpoints(session, flags.cluster), outcomes)
    } finally {
      if (outcomes.length > 0) await session.printResult(outcomes)
    }
  },
})

/** @throws Failure after the last endpoint, if any has failed */
async function defragmentEach(
  session: Session,
  client: Client,
  endpoints: readonly string[],
  outcomes: Outcome[],
): Promise<void> {
  let cause: Error | undefined
  for (const endpoint of endpoints) cause = (await defragment(session, client, endpoint, outcomes)) ?? cause
  if (cause !== undefined) throw new Failure(ExitCode.Error, '', { cause })
}

/** Defragments one endpoint and prints the result, which it also adds to `outcomes`. Returns the error, if any. */
async function defragment(
  session: Session,
  client: Client,
  endpoint: string,
  outcomes: Outcome[],
): Promise<Error | undefined> {
  const start = performance.now()
  try {
    {
      using _ = showProgress({ label: `defragmenting ${endpoint}`, unit: 'seconds' })
      await client.maintenance.defragment({ endpoint })
    }
    const took = formatElapsed(start)
    outcomes.push({ endpoint, took })
    await session.out(`Finished defragmenting etcd member[${endpoint}]. took ${took}\n`)
    return undefined
  } catch (error) {
    if (!(error instanceof Error)) throw error
    const took = formatElapsed(start)
    outcomes.push({ endpoint, took, error: error.message })
    session.printStderr(`Failed to defragment etcd member[${endpoint}]. took ${took}. (${error.message})`)
    return error
  }
}

/** @throws Failure on the first error */
async function defragmentRolling(session: Session, client: Client, outcomes: Outcome[]): Promise<void> {
  const { globals } = session
  // Use only the members' advertised URLs, because a given endpoint may be an address shared by several members.
  const observer = new ClusterObserver(client, [], { access: await session.access(), timeoutMs: pollTimeoutMs })
  const done = new Set<bigint>()
  const stopped = (reason: string, cause?: Error) =>
    new Failure(ExitCode.Error, `stopped after ${done.size} members: ${reason}`, { cause })
  let lastHealthyMs = performance.now()
  let lastReason = ''
  for (;;) {
    const step = nextStep(await observer.observe(), done)
    switch (step.kind) {
      case 'done':
        return
      case 'wait':
        if (performance.now() - lastHealthyMs >= (globals['command-timeout'] || Number.POSITIVE_INFINITY)) {
          throw stopped(step.reason)
        }
        if (step.reason !== lastReason) session.printStderr(`waiting: ${escapeForTerminal(step.reason)}`)
        lastReason = step.reason
        await pause(pollIntervalMs)
        continue
      case 'moveLeader': {
        const { from, to } = step
        await client.maintenance.moveLeader(to.member.id, { endpoint: from.endpoint })
        await session.out(`Leadership transferred from ${hexId(from.member.id)} to ${hexId(to.member.id)}\n`)
        break
      }
      case 'defragment': {
        const { endpoint, member } = step.view
        const error = await defragment(session, client, endpoint, outcomes)
        if (error !== undefined) throw stopped(`${endpoint} failed`, error)
        done.add(member.id)
      }
    }
    lastHealthyMs = performance.now()
  }
}
