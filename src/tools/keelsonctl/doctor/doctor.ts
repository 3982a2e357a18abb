/** `doctor`: diagnoses current and imminent cluster problems and recommends fixes. */

import { checks } from '../../../operations/doctor/checks.ts'
import { findSplit } from '../../../operations/doctor/endpoints.ts'
import { type Finding, findWorstSeverity, type Severity } from '../../../operations/doctor/finding.ts'
import { badArguments, Failure } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { ClusterObserver } from '../shared/cluster-observer.ts'
import { command } from '../shared/command.ts'
import { omitZeroValues } from '../shared/json.ts'
import type { Session } from '../shared/session.ts'
import { gatherCertificates, gatherClients, gatherHashes, gatherReplica } from './gather.ts'
import { checkRelease } from './release.ts'
import { scrubMembers } from './scrub.ts'
import { diagnoseStalledLogin } from './stalled-login.ts'

const exitCodes: { readonly [severity in Severity]: number } = { ok: 0, note: 0, warning: 1, critical: 2 }

const shownSeverities: { readonly [severity in Severity]: string } = {
  ok: 'ok',
  note: 'note',
  warning: 'WARNING',
  critical: 'CRITICAL',
}

export const doctor = command({
  name: 'doctor',
  usage: 'doctor [options]',
  summary: 'Checks the cluster for problems and recommends fixes',
  description: `Queries all members and checks quorum and fault tolerance, cluster size, leader, alarms, replication lag, quota usage,
disk latency, damaged files, CPU load, versions, clocks, certificate expiry, open files and the state of a replica. For a user
with the root role, it names a client that causes most of a busy member's load, and that client's prefix. With --hash
it also checks that all members, and a cluster that they follow or feed, hold the same data, which reads the whole database.
With --scrub, one member after another verifies the checksums in all of its files. One endpoint is enough: a member
that cannot be reached from here is checked through the members that can. On Kubernetes, the plugin also checks the
controller's conditions, the snapshots and the archive. Every endpoint must respond, and belong to the same cluster.

Exits with 0 if nothing is wrong, 1 on a warning, and 2 on a critical finding. Changes nothing, but a member repairs
the damage that a scrub finds.`,
  flags: {
    hash: bool('compare the data of all members (reads the whole database)'),
    scrub: bool('verify the files of all members now, and show progress'),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf')
    if (args.length > 0) throw badArguments('doctor accepts no arguments')
    const ofMembers = await checkMembers(session, flags).catch(async (error: unknown) => {
      // The controller may know why no member can be reached.
      const known = (await checkRelease(session)).filter(({ advice }) => advice !== undefined)
      for (const finding of known) session.printStderr(formatFinding(finding).trimEnd())
      throw error
    })
    await report(session, [...ofMembers, ...(await checkRelease(session))])
  },
})

async function checkMembers(
  session: Session,
  flags: { readonly hash: boolean; readonly scrub: boolean },
): Promise<readonly Finding[]> {
  const { globals } = session
  const timeoutMs = globals['command-timeout']
  const access = await session.access()
  const client = await session.client()
  const { credentials } = await session.clientOptions()
  const endpoints = await session.endpoints()
  const stalled = await diagnoseStalledLogin(client, { credentials, endpoints, access, timeoutMs })
  if (stalled !== undefined) return stalled
  const observer = new ClusterObserver(client, endpoints, { access, timeoutMs, asksPeers: true })
  const onProgress = (line: string): void => session.printStderr(escapeForTerminal(line))
  const before = await observer.observe()
  const split = findSplit({ view: before })
  if (split !== undefined) return [split]
  const scrubs = flags.scrub ? await scrubMembers(client, before, { timeoutMs, onProgress }) : undefined
  // A member that has found damage may be closed for its repair, and may be the only endpoint.
  const view =
    scrubs !== undefined && [...scrubs.values()].every(({ complete, damage }) => complete && damage.length === 0)
      ? await observer.observe()
      : before
  const evidence = {
    view,
    scrubs,
    clients: await gatherClients(client, view, timeoutMs),
    certificates: await gatherCertificates(view, { ...access, path: globals.cert || 'this client' }, timeoutMs),
    hashes: flags.hash ? await gatherHashes(client, view, timeoutMs) : undefined,
    replica: await gatherReplica(client, view, { verify: flags.hash, timeoutMs }),
    nowMs: Date.now(),
  }
  return checks.flatMap((check) => check(evidence))
}

/** @throws Failure with the exit code of the worst finding, unless that code is 0 */
async function report(session: Session, found: readonly Finding[]): Promise<void> {
  const findings = found.map((each) => (each.advice ? { ...each, advice: session.qualify(each.advice) } : each))
  const worst = findWorstSeverity(findings)
  await session.print({
    simple: () => findings.map(formatFinding),
    json: () => ({ worst, findings: findings.map((each) => omitZeroValues({ ...each })) }),
    table: () => ({
      headers: ['Check', 'Severity', 'Member', 'Finding', 'What to do'],
      rows: findings.map(({ check, severity, member = '', finding, advice = '' }) => [
        check,
        severity,
        member,
        finding,
        advice,
      ]),
    }),
  })
  if (exitCodes[worst] !== 0) throw new Failure(exitCodes[worst], '')
}

function formatFinding({ check, severity, member, finding, advice }: Finding): string {
  const line = `${shownSeverities[severity].padEnd(8)}  ${check.padEnd(12)}  ${escapeForTerminal(`${member === undefined ? '' : `${member} `}${finding}`)}`
  return advice === undefined ? `${line}\n` : `${line}\n${' '.repeat(24)}-> ${escapeForTerminal(advice)}\n`
}
