/**
 * The `replica` commands. They contact only the given endpoints and never the remote cluster, because a connection to
 * the source would count as one of its clients and block a promotion.
 */

import { errorMessage } from '../../../base/error-message.ts'
import { codeOf } from '../../../client/errors.ts'
import { ReplicaService, type ReplicaStatus } from '../../../generated/keelson/replica.ts'
import type { RequestInitOf } from '../../../generated/runtime/service.ts'
import { findWorstSeverity } from '../../../operations/doctor/finding.ts'
import { assessReplica } from '../../../operations/doctor/replica.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, duration, type FlagSpecs } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { Code } from '../../../rules/errors.ts'
import { command, type Group, type Invocation } from '../shared/command.ts'
import type { Session } from '../shared/session.ts'
import { describeDemotion, describeFeed, describePromotion, describeStatus, statusJson } from './report.ts'

const { methods } = ReplicaService

/** The leader needs a second to count the source's clients, and longer if a member of the source does not respond. */
const clientCountMs = 10_000
const maxPauseMs = 3_600_000

const pauseFlag = (change: string) => duration(`abort the ${change} if writes have waited this long`, 5000)

const status = command({
  name: 'status',
  usage: 'replica status [--verify]',
  summary: 'Shows the phase, the lag and the clients that still use the source',
  description: `Shows whether this cluster follows or feeds another cluster, how far the copy is behind, and what to do next. While the
cluster follows, it also counts the other clients of the source, which takes a second.

--verify compares the hashes of both clusters, and needs the root role. One member of the remote cluster, a follower if
there is one, pauses its writes while it reads its whole database.

Exits with 1 if the hashes differ, the replica has diverged, this cluster is fenced, or the former source has revisions
that this cluster lacks.`,
  flags: { verify: bool('compare the data of both clusters (reads both databases)') },
  async run(invocation) {
    const { session, flags, args } = invocation
    checkUsage(session, 'status', args)
    const request = { verify: flags.verify, countClients: true }
    const commandMs = session.globals['command-timeout']
    const timeoutMs = flags.verify ? longTimeoutMs(invocation) : commandMs && commandMs + clientCountMs
    const response = await awaitStatus(
      flags.verify ? 'comparing hashes' : 'reading the status',
      (await session.client()).call(methods.status, request, { timeoutMs }),
    )
    await print(session, response, describeStatus(response))
    if (findWorstSeverity(assessReplica(response)) === 'critical') throw new Failure(ExitCode.Error, '')
  },
})

const promote = command({
  name: 'promote',
  usage: 'replica promote [options]',
  summary: 'Fences the source and makes this cluster the primary',
  description: `Checks that the lag is under a second, the hashes are equal, and the source has no alarms and no other clients. It then
fences the source with a CORRUPT alarm, copies the last revisions, and accepts writes here. Writes wait during the
switch. If the switch fails, the fence is lifted and the cluster keeps following.

Move all clients first. After the promotion, a Keelson source also rejects linearizable reads, comparisons and lease
renewals. etcd rejects only writes, and still serves outdated reads and renews leases.

--source-lost promotes without a fence after a disaster, and is rejected while the source has a quorum. Writes that
were not copied are lost. The revision rises by at least one billion, so watchers relist.

The command warns if automatic compaction is off, or if the source has accepted requests above this cluster's limits.

Comparing hashes can take minutes, so --command-timeout applies only if you set it. Interrupting the command does not
cancel the promotion.`,
  flags: {
    timeout: pauseFlag('promotion'),
    'ignore-clients': bool('promote even if other clients use the source, or its metrics cannot be read'),
    'source-lost': bool('promote without the source, and lose the writes that were not copied'),
  },
  async run(invocation) {
    const { session, flags, args } = invocation
    checkUsage(session, 'promote', args)
    const sourceLost = flags['source-lost']
    const request = { timeoutMs: checkPauseMs(flags.timeout), ignoreClients: flags['ignore-clients'], sourceLost }
    const label = sourceLost ? 'confirming that the source is lost' : 'comparing hashes, then promoting'
    const response = await requestChange(invocation, methods.promote, request, label)
    await print(session, response, describePromotion(response, { sourceLost }))
  },
})

const feed = command({
  name: 'feed',
  usage: 'replica feed <clientURL,...>',
  summary: 'Keeps another cluster up to date, to prepare a move back to etcd',
  description: `Starts sending this cluster's revisions to a target cluster. Run this command first, then restore a new etcd cluster from
a snapshot of this cluster, and start it at the given URLs without any clients. A former source cannot be the target.

The members connect to the target with their --follow-cacert, --follow-cert, --follow-key and --follow-user settings.
Users and roles cannot be changed during the feed. Compaction is held back until the target has caught up, for at most
an hour.`,
  async run(invocation) {
    const { session, args } = invocation
    checkUsage(session, 'feed', [])
    const endpoints = args.flatMap((arg) => arg.split(',')).flatMap((url) => url.trim() || [])
    if (endpoints.length === 0) {
      throw badArguments("replica feed needs the target's client URLs, such as https://etcd-1:2379,https://etcd-2:2379")
    }
    const response = await requestChange(invocation, methods.feed, { endpoints }, 'starting the feed')
    await print(session, response, describeFeed(response))
  },
})

const demote = command({
  name: 'demote',
  usage: 'replica demote [options]',
  summary: 'Makes the target of the feed the primary, and follows it',
  description: `Checks that the lag is under a second and the hashes are equal. It then sends the last revisions to the target, and starts
following it. Writes and lease renewals wait during the switch. If the switch fails, the cluster keeps feeding.
Afterwards, move the clients to the target one at a time.

Comparing hashes can take minutes, so --command-timeout applies only if you set it. Interrupting the command does not
cancel the demotion.`,
  flags: { timeout: pauseFlag('demotion') },
  async run(invocation) {
    const { session, flags, args } = invocation
    checkUsage(session, 'demote', args)
    const request = { timeoutMs: checkPauseMs(flags.timeout) }
    const response = await requestChange(invocation, methods.demote, request, 'comparing hashes, then demoting')
    await print(session, response, describeDemotion(response))
  },
})

const forget = command({
  name: 'forget',
  usage: 'replica forget [--force]',
  summary: 'Stops feeding the target, or stops guarding the former source',
  description: `Makes this primary stop contacting the remote cluster. The fence on a former source stays, but is not raised again if it
is disarmed, so stop the former source first. To feed again, you need a target that is restored from a new snapshot.

After promote --source-lost, the command is rejected until the source has returned and has been fenced.`,
  flags: { force: bool('forget a lost source that was never fenced, and accepts writes if it ever starts again') },
  async run(invocation) {
    const { session, flags, args } = invocation
    checkUsage(session, 'forget', args)
    const response = await requestChange(
      invocation,
      methods.forget,
      { force: flags.force },
      'forgetting the remote cluster',
    )
    await print(session, response, ['This cluster is the primary, and does not contact any other cluster.'])
  },
})

export const replica: Group = {
  name: 'replica',
  summary: 'Manages a cluster that follows or feeds another cluster',
  commands: [demote, feed, forget, promote, status],
}

function checkUsage(session: Session, name: string, [unexpected]: readonly string[]): void {
  session.rejectFormats('fields', 'protobuf', 'table')
  if (unexpected === undefined) return
  throw badArguments(`replica ${name} accepts no arguments, got "${unexpected}": name this cluster with --endpoints`)
}

function checkPauseMs(ms: number): number {
  if (ms >= 1 && ms <= maxPauseMs) return Math.ceil(ms)
  throw badArguments(`--timeout must be between 1ms and 1h, got ${ms / 1000}s`)
}

/** No timeout, unless the operator has set one. */
function longTimeoutMs({ session, given }: Pick<Invocation<FlagSpecs>, 'session' | 'given'>): number {
  return given.has('command-timeout') ? session.globals['command-timeout'] : 0
}

async function awaitStatus(label: string, response: Promise<ReplicaStatus>): Promise<ReplicaStatus> {
  using _progress = showProgress({ label, unit: 'seconds' })
  try {
    return await response
  } catch (cause) {
    if (codeOf(cause) === Code.Unimplemented) {
      const remedy = 'set --endpoints to a member of the Keelson cluster, not to etcd or a proxy'
      throw new Failure(ExitCode.Error, `this endpoint has no replica service: ${remedy}`, { cause })
    }
    if (codeOf(cause) !== Code.FailedPrecondition) throw cause
    throw new Failure(ExitCode.Error, escapeForTerminal(errorMessage(cause)), { cause })
  }
}

/** The leader finishes a change without the caller, so a lost response leaves the outcome unknown. */
async function requestChange<M extends (typeof methods)['promote' | 'feed' | 'demote' | 'forget']>(
  invocation: Pick<Invocation<FlagSpecs>, 'session' | 'given'>,
  method: M,
  request: RequestInitOf<M>,
  label: string,
): Promise<ReplicaStatus> {
  const client = await invocation.session.client()
  try {
    const response = client.call(method, request, { timeoutMs: longTimeoutMs(invocation) })
    return await awaitStatus(label, response as Promise<ReplicaStatus>)
  } catch (cause) {
    if (codeOf(cause) !== Code.Unavailable && codeOf(cause) !== Code.DeadlineExceeded) throw cause
    const remedy = 'To see whether the change took effect, run: keelsonctl replica status'
    throw new Failure(ExitCode.Error, `${errorMessage(cause)}. ${remedy}`, { cause })
  }
}

function print(session: Session, response: ReplicaStatus, lines: readonly string[]): Promise<void> {
  return session.print({
    simple: () => lines.map((line) => `${escapeForTerminal(session.qualify(line))}\n`),
    json: () => statusJson(response),
  })
}
