/** A release as the backup commands see it: its members and their volumes. */
import { CoreV1Api, type V1Container, type V1Pod } from '@kubernetes/client-node'
import { defined } from '../../../../base/assert.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { memberPod } from '../../../../platform/kubernetes/member-pod.ts'
import type { Session } from '../../shared/session.ts'
import type { CommandPrefixes } from '../advice.ts'
import { memberSelector, selectCluster, toMemberPods } from '../member-pods.ts'
import type { KubeNamespace } from '../namespace.ts'
import { type VolumeReport, volumeReport } from './results.ts'
import { Runner } from './runner.ts'

export interface Site extends CommandPrefixes {
  readonly session: Session
  readonly signal: AbortSignal
  readonly namespace: KubeNamespace
  readonly statefulSet: string
  /** By ordinal. */
  readonly members: readonly SiteMember[]
}

export interface SiteMember {
  readonly name: string
  readonly pod: V1Pod
  readonly container: V1Container
  readonly dataDir: string
  readonly isRunning: boolean
  readonly runner: Runner
}

export type MemberVolume = SiteMember & VolumeReport

const inspectTimeoutMs = 90_000

export async function findSite(session: Session, signal: AbortSignal): Promise<Site> {
  const namespace = await session.namespace()
  const pods = await listPods(namespace, memberSelector)
  const selected = selectCluster(pods.flatMap(toMemberPods), namespace.name, session.globals.release)
  const members = selected.map(({ name }): SiteMember => {
    const pod = defined(
      pods.find(({ metadata }) => metadata?.name === name),
      'a selected pod was listed',
    )
    const container = defined(pod.spec?.containers.find(isMemberContainer), 'a selected pod has a member')
    const state = pod.status?.containerStatuses?.find(isMemberContainer)?.state
    return {
      name,
      pod,
      container,
      dataDir: readFlag(container.args, 'data-dir') ?? '',
      isRunning: state?.running !== undefined && pod.metadata?.deletionTimestamp === undefined,
      runner: Runner.inPod(session, signal, { pod: name, container: container.name }),
    }
  })
  members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  const { statefulSet } = defined(selected[0], 'a release has a pod')
  return { session, signal, namespace, statefulSet, members, ...session.commandPrefixes(namespace) }
}

export async function listPods(namespace: KubeNamespace, labelSelector = ''): Promise<V1Pod[]> {
  const { items } = await namespace.call(CoreV1Api, { verb: 'list', resource: 'pods' }, (core, namespace) =>
    core.listNamespacedPod({ namespace, labelSelector }),
  )
  return items
}

/** Returns the volumes that can be reached, and warns of the others. */
export async function inspectVolumes({ session, signal, members }: Site): Promise<MemberVolume[]> {
  const inspect = async (member: SiteMember): Promise<MemberVolume[]> => {
    const { name, container, dataDir, runner } = member
    const port = container.ports?.find((each) => each.name === 'metrics')?.containerPort
    try {
      if (!member.isRunning) throw new Failure(ExitCode.Error, 'the pod is not running')
      const step = ['k8s', 'agent', 'volume', dataDir, `http://127.0.0.1:${port}`]
      return [{ ...(await runner.json(volumeReport, step, { timeoutMs: inspectTimeoutMs })), ...member }]
    } catch (error) {
      signal.throwIfAborted()
      session.printStderr(`Warning: cannot inspect the volume of ${name}: ${errorMessage(error)}`)
      return []
    }
  }
  return (await Promise.all(members.map(inspect))).flat()
}

/** The chart writes every flag as `--name=value`. */
export function readFlag(words: readonly string[] | undefined, name: string): string | undefined {
  return words?.findLast((word) => word.startsWith(`--${name}=`))?.slice(name.length + 3)
}

function isMemberContainer({ name }: { readonly name: string }): boolean {
  return name === memberPod.container
}
