/**
 * A temporary pod that reads backups or kept data. It copies the credentials and volumes of the workload that wrote them.
 *
 * While it runs, it ties a ReadWriteOnce volume to its node. It therefore exits by itself once the command stops sending heartbeats.
 */
import {
  CoreV1Api,
  type V1Pod,
  type V1PodSpec,
  type V1PodTemplateSpec,
  type V1Volume,
  type V1VolumeMount,
} from '@kubernetes/client-node'
import { defined } from '../../../../base/assert.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { realClock, sleep } from '../../../../platform/io/clock.ts'
import { statusCodeOf, unlessMissing } from '../namespace.ts'
import { findStartProblem, podStartTimeoutMs } from './pod-problems.ts'
import { Runner } from './runner.ts'
import { listPods, type Site, type SiteMember } from './site.ts'

export interface ReaderPod extends AsyncDisposable {
  readonly name: string
  readonly runner: Runner
}

interface DataVolume {
  readonly mount: V1VolumeMount
  readonly volume: V1Volume
}

const readerLabel = 'keelson/reader-of'
const container = 'reader'
const heartbeatFile = '/tmp/heartbeat'
const heartbeatMs = 30_000
const pollMs = 500

/** The volumes are read-only unless `mayDelete` is set. */
export async function startReaderPod(
  site: Site,
  template: V1PodTemplateSpec,
  { mayDelete = false, startTimeoutMs = podStartTimeoutMs } = {},
): Promise<ReaderPod> {
  const { session, signal, namespace, statefulSet } = site
  const pods = await listPods(namespace)
  for (const pod of pods)
    if (pod.metadata?.labels?.[readerLabel] === statefulSet && hasExited(pod)) await deletePod(site, pod)
  const body = describeReaderPod(site, template, pods, mayDelete)
  const pod = await namespace.call(CoreV1Api, { verb: 'create', resource: 'pods' }, (core, namespace) =>
    core.createNamespacedPod({ namespace, body }),
  )
  const place = { pod: pod.metadata?.name ?? '', container }
  await waitUntilRunning(site, place.pod, startTimeoutMs).catch(async (error: unknown) => {
    await deletePod(site, pod)
    throw error
  })
  const disposed = new AbortController()
  const touch = Runner.inPod(session, disposed.signal, { ...place, program: 'touch' })
  const heartbeat = realClock.every(heartbeatMs, () => {
    touch.run([heartbeatFile], { timeoutMs: 2 * heartbeatMs }).catch((error: unknown) => {
      if (!disposed.signal.aborted)
        session.printStderr(`Warning: cannot reach pod ${place.pod}: ${errorMessage(error)}`)
    })
  })
  return {
    name: place.pod,
    runner: Runner.inPod(session, signal, place),
    async [Symbol.asyncDispose]() {
      heartbeat.cancel()
      disposed.abort()
      await deletePod(site, pod)
    },
  }
}

/**
 * A template for reading a member's files, with the member's volume if a second pod can mount it. Opening the files in the member's own
 * container could exceed the member's memory limit.
 */
export async function volumeTemplate(
  site: Site,
  member: SiteMember,
): Promise<{ readonly template: V1PodTemplateSpec; readonly hasVolume: boolean }> {
  const data = findDataVolume(member)
  const hasVolume = data !== undefined && (await isShareable(site, data.volume))
  return { template: memberTemplate(member, hasVolume ? [data] : []), hasVolume }
}

/** A template that mounts another claim in the place of the member's volume. */
export function claimTemplate(member: SiteMember, claimName: string): V1PodTemplateSpec {
  const { mount } = defined(findDataVolume(member), 'a release with claims mounts them')
  return memberTemplate(member, [{ mount, volume: { name: mount.name, persistentVolumeClaim: { claimName } } }])
}

/** The volume that holds the member's data directory. */
export function findDataVolume({ pod, container, dataDir }: SiteMember): DataVolume | undefined {
  const mount = container.volumeMounts?.find(({ mountPath }) => `${dataDir}/`.startsWith(`${mountPath}/`))
  const volume = pod.spec?.volumes?.find((each) => each.name === mount?.name)
  return mount && volume && { mount, volume }
}

function memberTemplate({ pod, container }: SiteMember, data: readonly DataVolume[]): V1PodTemplateSpec {
  const podSpec = defined(pod.spec, 'a member pod has a spec')
  const resources = { limits: { ...container.resources?.limits }, requests: { cpu: '10m', memory: '64Mi' } }
  const volumeMounts = [...data.map(({ mount }) => mount), { name: 'tmp', mountPath: '/tmp' }]
  const spec = {
    ...pick(podSpec, 'securityContext', 'serviceAccountName', 'imagePullSecrets', 'tolerations'),
    containers: [
      { ...pick(container, 'name', 'image', 'imagePullPolicy', 'securityContext'), resources, volumeMounts },
    ],
    volumes: [...data.map(({ volume }) => volume), { name: 'tmp', emptyDir: {} }],
  }
  return { spec }
}

/** False also if the user may not read the claim, because a pod that cannot mount its volume stays pending. */
async function isShareable({ namespace }: Site, { persistentVolumeClaim }: V1Volume): Promise<boolean> {
  if (persistentVolumeClaim === undefined) return false
  try {
    const { spec } = await namespace.call(
      CoreV1Api,
      { verb: 'get', resource: 'persistentvolumeclaims' },
      (core, namespace) =>
        core.readNamespacedPersistentVolumeClaim({ namespace, name: persistentVolumeClaim.claimName }),
    )
    return !spec?.accessModes?.includes('ReadWriteOncePod')
  } catch (error) {
    if (statusCodeOf(error) === 403) return false
    throw error
  }
}

/**
 * Copies a directory of a member's data directory to a reader pod, through this machine, and returns the path of the copy. The checksum
 * of gzip detects a stream that was cut off between two files, which tar alone accepts.
 */
export async function copyToReader(
  { session, signal }: Site,
  member: SiteMember,
  name: string,
  reader: ReaderPod,
): Promise<string> {
  const from = Runner.inPod(session, signal, { pod: member.name, container: member.container.name, program: 'tar' })
  const to = Runner.inPod(session, signal, { pod: reader.name, container, program: 'tar' })
  const input = from.stream(['--create', '--gzip', '--file=-', `--directory=${member.dataDir}`, name])
  await to.run(['--extract', '--gzip', '--file=-', '--directory=/tmp'], { input })
  return `/tmp/${name}`
}

function describeReaderPod(
  { statefulSet, members }: Site,
  template: V1PodTemplateSpec,
  others: readonly V1Pod[],
  mayDelete: boolean,
): V1Pod {
  const spec = defined(template.spec, 'a workload has a pod spec')
  const { ports: _, ...original } = defined(spec.containers[0], 'a pod has a container')
  const claims = listClaims(spec)
  const user = others.find(
    (pod) => pod.spec?.nodeName && !hasExited(pod) && listClaims(pod.spec).some((claim) => claims.includes(claim)),
  )
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: [user?.spec?.nodeName ?? ''] }]
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } }
  // The pod must not count as an archiver, or as a backup.
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => !key.startsWith('keelson/'))
  const owners = members[0]?.pod.metadata?.ownerReferences ?? []
  return {
    metadata: {
      generateName: `${statefulSet}-reader-`,
      labels: { ...Object.fromEntries(labels), 'app.kubernetes.io/component': 'script', [readerLabel]: statefulSet },
      annotations: { ...template.metadata?.annotations },
      ownerReferences: owners.map((owner) => pick(owner, 'apiVersion', 'kind', 'name', 'uid')),
    },
    spec: {
      ...spec,
      ...(user && { affinity: { nodeAffinity } }),
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          ...original,
          name: container,
          command: ['sh', '-c', `while sleep ${(5 * heartbeatMs) / 1000} && rm ${heartbeatFile}; do :; done`],
          volumeMounts: (original.volumeMounts ?? []).map((mount) => ({
            ...mount,
            readOnly: mayDelete ? mount.readOnly === true : mount.mountPath !== '/tmp',
          })),
        },
      ],
    },
  }
}

async function waitUntilRunning(
  { namespace, statefulSet, signal, kubectl }: Site,
  name: string,
  timeoutMs: number,
): Promise<void> {
  for (const startMs = realClock.monotonicMs(); ; await sleep(realClock, pollMs, signal)) {
    signal.throwIfAborted()
    const pod = (await listPods(namespace, `${readerLabel}=${statefulSet}`)).find(
      ({ metadata }) => metadata?.name === name,
    )
    const problem =
      pod === undefined || hasExited(pod)
        ? { message: 'it was stopped', isPermanent: true }
        : findStartProblem(pod, container)
    if (problem === undefined) return
    if (!problem.isPermanent && realClock.monotonicMs() - startMs < timeoutMs) continue
    throw new Failure(
      ExitCode.Error,
      `the temporary pod did not start: ${problem.message}. See ${kubectl} events --for pod/${name}`,
    )
  }
}

/** A failure is only a warning, because the pod exits by itself. */
async function deletePod({ session, namespace }: Site, { metadata }: V1Pod): Promise<void> {
  const name = metadata?.name ?? ''
  await unlessMissing(
    namespace.call(CoreV1Api, { verb: 'delete', resource: 'pods' }, (core, namespace) =>
      core.deleteNamespacedPod({ namespace, name }),
    ),
  ).catch((error: unknown) => session.printStderr(`Warning: cannot delete pod ${name}: ${errorMessage(error)}`))
}

function hasExited({ status }: V1Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed'
}

function listClaims({ volumes = [] }: V1PodSpec): string[] {
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
}

function pick<T extends object, K extends keyof T>(object: T, ...keys: readonly K[]): Pick<T, K> {
  return Object.fromEntries(keys.map((key) => [key, object[key]])) as Pick<T, K>
}
