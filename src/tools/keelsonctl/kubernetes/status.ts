import type { V1Lease } from '@kubernetes/client-node'
import { ApiError } from '../../../kubernetes/api/api-error.ts'
import { controllerConditions } from '../../../kubernetes/controller/model/condition-table.ts'
import type { MembershipStatus } from '../../../kubernetes/controller/model/membership-map.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { describeFlags } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { formatSeconds } from '../../../platform/command-line/progress.ts'
import { command } from '../shared/command.ts'
import { kubernetesFlags } from '../shared/global-flags.ts'
import type { Session } from '../shared/session.ts'
import { formatColumns } from '../shared/table.ts'
import { qualifyCommands } from './advice.ts'
import type { KubeNamespace } from './namespace.ts'
import { type BackupHealth, describeHealth, findBackupWarnings } from './restore/health.ts'

interface StatefulSetReport extends MembershipStatus {
  readonly namespace: string
  readonly name: string
  /** A description of the active controller. */
  readonly controller: string
  readonly backups: BackupHealth
  readonly warnings: readonly string[]
}

const { pod: _pod, ...selectionFlags } = kubernetesFlags
const conditionLines = Object.entries(controllerConditions).map(([type, meaning]) => `  ${type.padEnd(20)}${meaning}`)

export const k8sStatus = command({
  name: 'status',
  usage: 'k8s status [statefulset]',
  summary: 'Shows the members and conditions of a StatefulSet, as reported by keelson-controller',
  description: `Shows keelson-controller's status for a StatefulSet, or for all in the namespace: a summary, each pod, and the
conditions. Like kubectl, it contacts only the API server. It needs permission to read ConfigMaps, and to read Leases
in order to report whether a controller is running. It also shows the last successful snapshot, the archive's lag and their
errors, if you may read the release's workloads and forward a port. Of the global options, these apply:

${describeFlags(selectionFlags).trimEnd()}

A condition that is True has this meaning:

${conditionLines.join('\n')}`,
  async run({ session, args }) {
    session.rejectFormats('fields', 'protobuf')
    if (args.length > 1) throw badArguments('k8s status takes one StatefulSet at most')
    const { release } = session.globals
    const [name] =
      args.length > 0 || release === '' ? args : [await findStatefulSet(await session.namespace(), release)]
    const namespace = await session.namespace()
    const found = (await fetchStatuses(namespace, name)).map((report) => qualifyReport(session, namespace, report))
    await session.print({
      simple: () => [found.map(formatStatus).join('\n')],
      json: () =>
        found.map(({ conditions, members, ...rest }) => ({
          ...rest,
          conditions: conditions.map((each) => ({ ...each })),
          members: members.map((each) => ({ ...each })),
        })),
      table: () => ({
        headers: ['StatefulSet', 'Pod', 'State', 'Role', 'Member', 'Node'],
        rows: found.flatMap((each) => memberRows(each).map((row) => [each.name, ...row])),
      }),
    })
  },
})

/** The controller's messages advise commands, but the controller does not know this user's context. */
function qualifyReport(session: Session, namespace: KubeNamespace, report: StatefulSetReport): StatefulSetReport {
  const prefixes = session.commandPrefixes(namespace, report.name)
  return {
    ...report,
    warnings: report.warnings.map((each) => qualifyCommands(each, prefixes)),
    summary: qualifyCommands(report.summary, prefixes),
    conditions: report.conditions.map((each) => ({ ...each, message: qualifyCommands(each.message, prefixes) })),
  }
}

async function findStatefulSet(namespace: KubeNamespace, release: string): Promise<string | undefined> {
  const { findPods } = await import('./release.ts')
  return (await findPods(namespace, { release, pod: '' }))[0]?.statefulSet
}

async function fetchStatuses(
  namespace: KubeNamespace,
  name: string | undefined,
): Promise<readonly StatefulSetReport[]> {
  // Imported lazily, because most commands do not need the Kubernetes client.
  const { CoordinationV1Api, CoreV1Api } = await import('@kubernetes/client-node')
  const { membershipLabels, membershipSuffix, leaseSuffix, parseStatus } = await import(
    '../../../kubernetes/controller/model/membership-map.ts'
  )
  const { readBackupHealth } = await import('./restore/read-health.ts')
  const labelSelector = Object.entries(membershipLabels)
    .map((pair) => pair.join('='))
    .join()
  const { items } = await namespace.call(CoreV1Api, { verb: 'list', resource: 'configmaps' }, (core, namespace) =>
    core.listNamespacedConfigMap({ namespace, labelSelector }),
  )
  const maps = items.flatMap(({ metadata, data }) => {
    const set = metadata?.name?.slice(0, -membershipSuffix.length) ?? ''
    const status = parseStatus(data)
    return status === undefined || (name !== undefined && set !== name) ? [] : [{ set, status }]
  })
  if (maps.length === 0) {
    const which = name === undefined ? 'any StatefulSet' : `a StatefulSet ${name}`
    throw new Failure(ExitCode.Error, `no controller has reported a status for ${which} in namespace ${namespace.name}`)
  }
  return Promise.all(
    maps.map(async ({ set, status }) => {
      const lease = namespace.call(CoordinationV1Api, { verb: 'get', resource: 'leases' }, (leases, namespace) =>
        leases.readNamespacedLease({ namespace, name: `${set}${leaseSuffix}` }),
      )
      const controller = await lease.then(
        (read) => describeLeaseHolder(read, Date.now()),
        (error: Failure) => {
          if (error.cause instanceof ApiError) return `not known: ${error.cause.detail}`
          throw error
        },
      )
      const backups = await readBackupHealth({ namespace, statefulSet: set })
      const warnings = findBackupWarnings(backups).map(({ finding, advice }) => `${finding}; ${advice}`)
      return { namespace: namespace.name, name: set, controller, ...status, backups, warnings }
    }),
  )
}

function describeLeaseHolder({ spec }: V1Lease, nowMs: number): string {
  const { holderIdentity = '', renewTime, leaseDurationSeconds = 0 } = spec ?? {}
  const secondsSinceRenewal = Math.floor((nowMs - new Date(renewTime ?? 0).getTime()) / 1000)
  if (holderIdentity !== '' && secondsSinceRenewal <= leaseDurationSeconds) return holderIdentity
  const since = renewTime === undefined ? '' : `, for ${formatSeconds(secondsSinceRenewal)}`
  return `NOT RUNNING${since}: the status below may be stale`
}

function memberRows({ members }: StatefulSetReport): readonly (readonly string[])[] {
  return members.map(({ pod, state, role, memberId, node }) => [pod, state, role, memberId, node])
}

function formatStatus(report: StatefulSetReport): string {
  const { namespace, name, controller, summary, conditions } = report
  const members = { headers: ['Pod', 'State', 'Role', 'Member', 'Node'], rows: memberRows(report) }
  const states = {
    headers: ['Condition', 'Status', 'Since', 'Reason', 'Message'],
    rows: conditions.map(({ type, status, lastTransitionTime, reason, message }) => {
      return [type, status, lastTransitionTime.replace(/\.\d+/, ''), reason, message]
    }),
  }
  const head = `${namespace}/${name}: ${escapeForTerminal(summary)}\ncontroller: ${escapeForTerminal(controller)}\n`
  const backups = Object.entries(report.backups).map(
    ([kind, health]) => `${kind}: ${escapeForTerminal(describeHealth(health, Date.now()))}\n`,
  )
  const warnings = report.warnings.map((each) => `WARNING: ${escapeForTerminal(each)}\n`)
  return [head, formatColumns(members), formatColumns(states), [...backups, ...warnings].join('')].join('\n')
}
