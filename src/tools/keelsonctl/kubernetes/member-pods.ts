/** Reads a release from its pods alone, because the permission to forward a port does not include reading StatefulSets. */
import type { V1Pod, V1SecretVolumeSource } from '@kubernetes/client-node'
import { metadataKeys } from '../../../kubernetes/controller/model/membership-map.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { memberPod } from '../../../platform/kubernetes/member-pod.ts'
import { parsePodName } from '../../../platform/kubernetes/stateful-set-pod.ts'

export const memberSelector = 'app.kubernetes.io/component=member,statefulset.kubernetes.io/pod-name'

export interface MemberPod {
  readonly name: string
  readonly statefulSet: string
  readonly release: string
  /** The pod's client URL inside the cluster. */
  readonly url: string
  readonly isReady: boolean
  readonly isLeader: boolean
  readonly tlsSecret: string | undefined
  /** PEM. Takes the place of the Secret's `ca.crt`. */
  readonly trustedCas: string | undefined
  readonly login: V1SecretVolumeSource | undefined
}

/** Returns no element for the pod of another program. */
export function toMemberPods({ metadata, spec, status }: V1Pod): MemberPod[] {
  const { name = '', namespace, labels = {}, deletionTimestamp } = metadata ?? {}
  const container = spec?.containers.find((each) => each.name === memberPod.container)
  const statefulSet = parsePodName(name)?.set
  if (container === undefined || statefulSet === undefined) return []
  const volumeOf = (volume: string) => spec?.volumes?.find((each) => each.name === volume)
  const tls = volumeOf(memberPod.clientTls.volume)
  // While TLS is being switched, the port accepts both. The advertised scheme is the one that all pods accept.
  const isSecure = container.args?.some((arg) => arg.startsWith('--advertise-client-urls=https:')) ?? false
  const port = container.ports?.find((each) => each.name === 'client')?.containerPort ?? 2379
  const isReady = status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') ?? false
  return [
    {
      name,
      statefulSet,
      release: labels['app.kubernetes.io/instance'] ?? statefulSet,
      url: `${isSecure ? 'https' : 'http'}://${name}.${spec?.subdomain}.${namespace}.svc:${port}`,
      isReady: isReady && deletionTimestamp === undefined,
      isLeader: labels[metadataKeys.role] === 'leader',
      tlsSecret: tls?.secret?.secretName ?? tls?.projected?.sources?.[0]?.secret?.name,
      trustedCas: metadata?.annotations?.[memberPod.trustedCasAnnotation],
      login: volumeOf(memberPod.login.volume)?.secret,
    },
  ]
}

/**
 * Returns the pods of one cluster: ready ones first, and among them the leader.
 * @param wanted the name of a Helm release or of a StatefulSet, or '' if the namespace has only one cluster
 * @throws Failure unless exactly one cluster matches
 */
export function selectCluster(pods: readonly MemberPod[], namespace: string, wanted: string): MemberPod[] {
  const bySet = pods.filter(({ statefulSet }) => statefulSet === wanted)
  const matching = bySet.length > 0 ? bySet : pods.filter(({ release }) => wanted === '' || release === wanted)
  const fail = (message: string): Failure => new Failure(ExitCode.Error, message)
  if (pods.length === 0) throw fail(`namespace ${namespace} has no Keelson pods: select another namespace with -n`)
  if (matching.length === 0)
    throw fail(`namespace ${namespace} has no release ${wanted}: set --release to ${listChoices(pods)}`)
  if (new Set(matching.map(({ statefulSet }) => statefulSet)).size > 1) {
    throw fail(`namespace ${namespace} has several clusters: set --release to ${listChoices(matching)}`)
  }
  const rank = ({ isReady, isLeader }: MemberPod): number => (isReady ? (isLeader ? 0 : 1) : 2)
  return matching.toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, 'en', { numeric: true }))
}

/** A release with several clusters, such as a parent chart, is listed by its StatefulSets. */
function listChoices(pods: readonly MemberPod[]): string {
  const isAmbiguous = (pod: MemberPod): boolean =>
    pods.some(({ release, statefulSet }) => release === pod.release && statefulSet !== pod.statefulSet)
  return [...new Set(pods.map((pod) => (isAmbiguous(pod) ? pod.statefulSet : pod.release)))].sort().join(' or ')
}

/** Parses `POD.SERVICE.NAMESPACE.svc`, with or without the cluster's domain. */
export function parsePodHost(host: string): { readonly pod: string; readonly namespace: string } | undefined {
  const [pod = '', , namespace = '', svc] = host.split('.')
  return svc === 'svc' && parsePodName(pod) !== undefined ? { pod, namespace } : undefined
}
