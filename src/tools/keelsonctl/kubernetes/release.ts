/**
 * Reaches a release from outside Kubernetes. Members keep their names inside the cluster, in the output and for TLS, and each name
 * leads to a forwarded socket. Credentials stay in memory.
 */
import { CoreV1Api } from '@kubernetes/client-node'
import type { HostPort } from '../../../base/address.ts'
import { defined } from '../../../base/assert.ts'
import { parseEndpoint } from '../../../client/endpoint.ts'
import { ApiError } from '../../../kubernetes/api/api-error.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { parseLogin, rootCopySuffix } from '../../../platform/kubernetes/member-pod.ts'
import { type Deployment, followLogin } from '../shared/deployment.ts'
import { type MemberPod, memberSelector, parsePodHost, selectCluster, toMemberPods } from './member-pods.ts'
import { type KubeNamespace, unlessMissing } from './namespace.ts'

export interface ReleaseSelection {
  readonly release: string
  readonly pod: string
  /** Undefined selects all pods. */
  readonly endpoints: readonly string[] | undefined
}

/** @throws Failure if there is no such release, or a permission is missing */
export async function findRelease(namespace: KubeNamespace, selection: ReleaseSelection): Promise<Deployment> {
  const all = await findPods(namespace, selection)
  const pods = selection.endpoints?.map((endpoint) => findPodOf(endpoint, all)) ?? all
  const first = defined(pods[0], 'a release has a pod')
  const ready = pods.filter(({ isReady }) => isReady)
  const forwarder = namespace.createForwarder()
  // Members in other releases, as in other regions, are forwarded too. A name outside Kubernetes is dialed directly.
  const resolveAddress: Deployment['resolveAddress'] = async (address) => {
    const pod = parsePodHost(address.host)
    return pod === undefined ? address : forwarder.forward({ ...pod, port: address.port })
  }
  await resolveAddress(addressOf(first.url)).catch(({ cause }: Error) => {
    // Any other failure concerns only this pod, and the command reports it.
    if (cause instanceof ApiError && cause.code === 403) {
      throw namespace.explain(cause, { verb: 'create', resource: 'pods/portforward' })
    }
  })
  // During a rollout, only some pods have a new Secret.
  const tlsSecret = pods.find((pod) => pod.url.startsWith('https:'))?.tlsSecret
  const trustedCas = pods.find((pod) => pod.trustedCas !== undefined)?.trustedCas
  const login = pods.find((pod) => pod.login !== undefined)?.login
  return {
    statefulSet: first.statefulSet,
    endpoints: pods.map(({ url }) => url),
    servingEndpoints: (ready.length > 0 ? ready : pods).map(({ url }) => url),
    resolveAddress,
    async tls() {
      if (tlsSecret === undefined) return undefined
      const secret = await readSecret(
        namespace,
        tlsSecret,
        'pass --cacert, and --cert and --key if members require them',
      )
      if (secret === undefined) throw new Failure(ExitCode.Error, `the Secret ${tlsSecret} does not exist yet`)
      const ca = trustedCas === undefined ? secret.get('ca.crt') : Buffer.from(trustedCas)
      return { ca, cert: secret.get('tls.crt'), key: secret.get('tls.key') }
    },
    async login() {
      if (login?.secretName === undefined) return readRootCopy(namespace, first.statefulSet)
      const { secretName, items } = login
      const keyOf = (file: string) => (items ? items.find(({ path }) => path === file)?.key : file)
      return followLogin(async () => {
        const secret = await readSecret(namespace, secretName, 'pass --user')
        return parseLogin((file) => secret?.get(keyOf(file) ?? '')?.toString())
      })
    },
    [Symbol.dispose]: () => forwarder[Symbol.dispose](),
  }
}

/** Authentication stays on after a rollback to a revision without a login. A user who may not read the copy connects without it. */
async function readRootCopy(namespace: KubeNamespace, statefulSet: string): ReturnType<Deployment['login']> {
  try {
    const secret = await readSecret(namespace, `${statefulSet}${rootCopySuffix}`, 'pass --user')
    return parseLogin((key) => secret?.get(key)?.toString())
  } catch (error) {
    if (error instanceof Failure && error.cause instanceof ApiError && error.cause.code === 403) return undefined
    throw error
  }
}

export async function findPods(
  namespace: KubeNamespace,
  { release, pod: name }: Omit<ReleaseSelection, 'endpoints'>,
): Promise<MemberPod[]> {
  if (name === '') {
    const needs = { verb: 'list', resource: 'pods', otherwise: 'pass --pod' } as const
    const { items } = await namespace.call(CoreV1Api, needs, (core, namespace) =>
      core.listNamespacedPod({ namespace, labelSelector: memberSelector }),
    )
    return selectCluster(items.flatMap(toMemberPods), namespace.name, release)
  }
  const found = await namespace.call(CoreV1Api, { verb: 'get', resource: 'pods', name }, (core, namespace) =>
    core.readNamespacedPod({ namespace, name }),
  )
  const pods = toMemberPods(found)
  if (pods.length === 0) throw badArguments(`pod ${name} runs no Keelson member`)
  return selectCluster(pods, namespace.name, release)
}

/** Rejects any other endpoint, so that the release's credentials are never sent to another cluster. */
function findPodOf(endpoint: string, pods: readonly MemberPod[]): MemberPod {
  const wanted = parsePodHost(addressOf(endpoint).host)
  const pod = pods.find(({ url }) => {
    const own = parsePodHost(addressOf(url).host)
    return own?.pod === wanted?.pod && own?.namespace === wanted?.namespace
  })
  if (pod !== undefined) return pod
  throw badArguments(`${endpoint} is not a member of this release: omit --endpoints, or select a member with --pod`)
}

function addressOf(endpoint: string): HostPort {
  const { socketAddress } = parseEndpoint(endpoint, undefined)
  return 'host' in socketAddress ? socketAddress : { host: '', port: 0 }
}

/** Returns the keys that are not empty, or undefined if the Secret does not exist. */
export async function readSecret(
  namespace: KubeNamespace,
  name: string,
  otherwise: string,
): Promise<Map<string, Buffer> | undefined> {
  const secret = await unlessMissing(
    namespace.call(CoreV1Api, { verb: 'get', resource: 'secrets', name, otherwise }, (core, namespace) =>
      core.readNamespacedSecret({ namespace, name }),
    ),
  )
  const entries = Object.entries(secret?.data ?? {}).filter(([, value]) => value !== '')
  return secret && new Map(entries.map(([key, value]) => [key, Buffer.from(value, 'base64')]))
}
