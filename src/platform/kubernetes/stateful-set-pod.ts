/**
 * A pod of a StatefulSet, identified by its ordinal. Over time, different members may run in the same pod.
 *
 *   https://keelson-10.keelson-peers.db.svc.cluster.local:2380   ->   { set: 'keelson', ordinal: 10 }
 */

export interface StatefulSetPod {
  readonly set: string
  /** Always compared as a number, so that 10 follows 9. */
  readonly ordinal: number
}

const podName = /^(.+)-(0|[1-9]\d{0,5})$/

/** Parses a pod name. Returns undefined if a StatefulSet would not generate that name. */
export function parsePodName(name: string): StatefulSetPod | undefined {
  const [, set, ordinal] = podName.exec(name) ?? []
  return set === undefined ? undefined : { set, ordinal: Number(ordinal) }
}

/** Parses the first label of a peer URL's host as a pod name. Returns undefined for any other kind of host. */
export function podFromPeerUrl(url: string): StatefulSetPod | undefined {
  const host = /^https?:\/\/([^:/[\]]+)/.exec(url)?.[1]
  return host === undefined || /^[\d.]+$/.test(host) ? undefined : parsePodName(host.split('.', 1)[0] ?? '')
}
