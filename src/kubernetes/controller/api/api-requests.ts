/** Maps each call of `kube-calls.ts` to a method of the library's clients. */
import { CoreV1Api, CustomObjectsApi } from '@kubernetes/client-node'
import type { ApiServer } from '../../api/api-server.ts'
import { type KubeCallName, kubeCalls } from './kube-calls.ts'

export type WatchName = Extract<KubeCallName, `watch${string}`>
export type RequestName = Exclude<KubeCallName, WatchName>

export interface Selectors {
  readonly labelSelector?: string
  readonly fieldSelector?: string
}

/** The library's names for the parameters of a request. */
export interface Parameters extends Selectors {
  readonly namespace: string
  readonly name: string
  readonly body: object
  readonly limit?: number
  readonly _continue?: string
  readonly dryRun?: 'All'
}

type Target = Parameters & { readonly group: string; readonly version: string; readonly plural: string }
type Request = (clients: { core: CoreV1Api; untyped: CustomObjectsApi }, target: Target) => Promise<unknown>

/**
 * StatefulSets and Leases are written back, so they use the untyped client. A typed client would drop the fields that are newer
 * than the library, such as parts of the pod spec.
 */
const requests: Readonly<Record<RequestName, Request>> = {
  readSet: ({ untyped }, target) => untyped.getNamespacedCustomObject(target),
  listSet: ({ untyped }, target) => untyped.listNamespacedCustomObject(target),
  annotateSet: ({ untyped }, target) => untyped.patchNamespacedCustomObject(target),
  scaleSet: ({ untyped }, target) => untyped.patchNamespacedCustomObject(target),
  deleteSet: ({ untyped }, target) => untyped.deleteNamespacedCustomObject(target),
  createSet: ({ untyped }, target) => untyped.createNamespacedCustomObject(target),
  listPods: ({ core }, target) => core.listNamespacedPod(target),
  findPod: ({ core }, target) => core.listNamespacedPod(target),
  labelPod: ({ core }, target) => core.patchNamespacedPod(target),
  deletePod: ({ core }, target) => core.deleteNamespacedPod(target),
  listClaims: ({ core }, target) => core.listNamespacedPersistentVolumeClaim(target),
  markClaim: ({ core }, target) => core.patchNamespacedPersistentVolumeClaim(target),
  growClaim: ({ core }, target) => core.patchNamespacedPersistentVolumeClaim(target),
  deleteClaim: ({ core }, target) => core.deleteNamespacedPersistentVolumeClaim(target),
  readMembership: ({ core }, target) => core.readNamespacedConfigMap(target),
  createMembership: ({ core }, target) => core.createNamespacedConfigMap(target),
  updateMembership: ({ core }, target) => core.replaceNamespacedConfigMap(target),
  readDeclaration: ({ core }, target) => core.readNamespacedConfigMap(target),
  readSecret: ({ core }, target) => core.readNamespacedSecret(target),
  createSecret: ({ core }, target) => core.createNamespacedSecret(target),
  updateSecret: ({ core }, target) => core.patchNamespacedSecret(target),
  readCertificate: ({ untyped }, target) => untyped.getNamespacedCustomObject(target),
  readCronJob: ({ untyped }, target) => untyped.getNamespacedCustomObject(target),
  createEvent: ({ core }, target) => core.createNamespacedEvent(target as never),
  readLease: ({ untyped }, target) => untyped.getNamespacedCustomObject(target),
  createLease: ({ untyped }, target) => untyped.createNamespacedCustomObject(target),
  updateLease: ({ untyped }, target) => untyped.replaceNamespacedCustomObject(target),
}

export function sendRequest(
  server: ApiServer,
  name: RequestName,
  parameters: Parameters,
  signal: AbortSignal,
): Promise<unknown> {
  const { group, resource } = kubeCalls[name]
  const clients = { core: server.client(CoreV1Api, signal), untyped: server.client(CustomObjectsApi, signal) }
  return requests[name](clients, { ...parameters, group, version: 'v1', plural: resource })
}
