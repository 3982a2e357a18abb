import type { ApiException, KubeConfig, V1Lease } from '@kubernetes/client-node'
import { errorMessage } from '../../base/error-message.ts'
import type { MembershipStatus } from '../../kubernetes/controller/membership-map.ts'
import { badArguments, ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { text } from '../../platform/command-line/flags.ts'
import { formatSeconds } from '../../platform/command-line/progress.ts'
import { command } from './shared/command.ts'
import { formatColumns } from './shared/table.ts'

interface StatefulSetReport extends MembershipStatus {
  readonly namespace: string
  readonly name: string
  /** A description of the active controller. */
  readonly controller: string
}

export const k8sStatus = command({
  name: 'status',
  usage: 'k8s status [statefulset]',
  summary: 'Shows the members and conditions of a StatefulSet, as reported by keelson-controller',
  description: `Shows keelson-controller's status for a StatefulSet, or for all in the namespace: a summary, each pod, and the
conditions. Like kubectl, it contacts only the API server. It needs permission to read ConfigMaps, and to read Leases
in order to report whether a controller is running.`,
  flags: {
    namespace: text("Namespace (default: the context's namespace)", '', { short: 'n' }),
    kubeconfig: text(
      "Path to the kubeconfig file (default: KUBECONFIG, ~/.kube/config, or this pod's service account)",
      '',
      { isFile: true },
    ),
    context: text('The kubeconfig context to use'),
  },
  async run({ session, args, flags }) {
    session.rejectFormats('fields', 'protobuf')
    const [name] = args
    if (args.length > 1) throw badArguments('k8s status takes one StatefulSet at most')
    // Imported lazily, because no other command needs the Kubernetes client.
    const kubernetes = await import('@kubernetes/client-node')
    const config = new kubernetes.KubeConfig()
    try {
      if (flags.kubeconfig === '') config.loadFromDefault()
      else config.loadFromFile(flags.kubeconfig)
      if (flags.context !== '') config.setCurrentContext(flags.context)
      if (config.getCurrentCluster() === null) throw new Error(`there is no context ${config.getCurrentContext()}`)
    } catch (cause) {
      if (!(cause instanceof Error)) throw cause
      throw new Failure(ExitCode.Error, `no access to Kubernetes: ${cause.message}`, { cause })
    }
    const namespace = flags.namespace || config.getContextObject(config.getCurrentContext())?.namespace || 'default'
    const found = await fetchStatuses(kubernetes, config, namespace, name)
    await session.print({
      simple: () => found.map(formatStatus),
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

async function fetchStatuses(
  kubernetes: typeof import('@kubernetes/client-node'),
  config: KubeConfig,
  namespace: string,
  name: string | undefined,
): Promise<readonly StatefulSetReport[]> {
  const { membershipLabels, membershipSuffix, leaseSuffix, parseStatus } = await import(
    '../../kubernetes/controller/membership-map.ts'
  )
  const labelSelector = Object.entries(membershipLabels)
    .map((pair) => pair.join('='))
    .join()
  const core = config.makeApiClient(kubernetes.CoreV1Api)
  const { items } = await core.listNamespacedConfigMap({ namespace, labelSelector }).catch((cause: unknown) => {
    const server = config.getCurrentCluster()?.server ?? 'an unknown server'
    const problem =
      cause instanceof kubernetes.ApiException
        ? `the API server returned an error: ${getApiErrorMessage(cause)}`
        : `cannot query the API server at ${server}: ${errorMessage(cause)}`
    throw new Failure(ExitCode.Error, problem, { cause })
  })
  const maps = items.flatMap(({ metadata, data }) => {
    const set = metadata?.name?.slice(0, -membershipSuffix.length) ?? ''
    const status = parseStatus(data)
    return status === undefined || (name !== undefined && set !== name) ? [] : [{ set, status }]
  })
  if (maps.length === 0) {
    const which = name === undefined ? 'any StatefulSet' : `a StatefulSet ${name}`
    throw new Failure(ExitCode.Error, `no controller has reported a status for ${which} in namespace ${namespace}`)
  }
  const coordination = config.makeApiClient(kubernetes.CoordinationV1Api)
  return Promise.all(
    maps.map(async ({ set, status }) => {
      const lease = coordination.readNamespacedLease({ namespace, name: `${set}${leaseSuffix}` })
      const controller = await lease.then(
        (read) => describeLeaseHolder(read, Date.now()),
        (error: unknown) => {
          if (error instanceof kubernetes.ApiException) return `not known: ${getApiErrorMessage(error)}`
          throw error
        },
      )
      return { namespace, name: set, controller, ...status }
    }),
  )
}

/** Extracts the message from an API server error, whose body is either an object or a JSON string. */
function getApiErrorMessage({ body, code }: ApiException<unknown>): string {
  const { message } = (typeof body === 'string' ? JSON.parse(body) : body) as { readonly message?: string }
  return message ?? `code ${code}`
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
  const head = `${namespace}/${name}: ${summary}\ncontroller: ${controller}\n`
  return `${head}\n${formatColumns(members)}\n${formatColumns(states)}`
}
