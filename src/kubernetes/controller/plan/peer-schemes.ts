/**
 * Guards a switch of peer TLS.
 *
 * A switch passes through a template whose peer port accepts both schemes. The chart rejects an upgrade that skips this template, but
 * a rollback or a reverted commit is not checked. The first updated pod then cannot rejoin, and the rollout stops. The other members
 * keep their quorum, although the controller cannot reach them.
 */
import { type Notice, warning } from '../model/actions.ts'
import type { PeerScheme } from '../model/kube.ts'
import type { ObservedReplica, ObservedSet, ObservedState } from '../model/observed.ts'

const traffic: Readonly<Record<PeerScheme, string>> = { http: 'plaintext', https: 'TLS' }

function accepts({ pod }: ObservedReplica, url: string): boolean {
  return pod?.onlyPeerScheme === undefined || url.startsWith(`${pod.onlyPeerScheme}:`)
}

function runsWithOnly({ pod, stoppedForMs }: ObservedReplica, scheme: PeerScheme): boolean {
  return pod?.onlyPeerScheme === scheme && stoppedForMs === undefined
}

/** Once all pods have been replaced, only the member list shows the previous scheme. */
export function rejectsOwnUrl(replica: ObservedReplica): boolean {
  const { status } = replica
  const member = status?.members.find(({ id }) => id === status.memberId)
  return member?.peerUrls.some((url) => !accepts(replica, url)) ?? false
}

/** False while a pod accepts only the previous scheme. It could neither be reached at a new URL, nor log in at another member's. */
export function canUpdatePeerUrls({ byOrdinal }: ObservedState): boolean {
  return [...byOrdinal.values()].every((replica) => accepts(replica, replica.peerUrl))
}

/** Returns the warning that no leader responds because the template has skipped the transition, or undefined. */
export function peerTlsNotice({ byOrdinal, cluster }: ObservedState, set: ObservedSet): Notice | undefined {
  const wanted = set.onlyPeerScheme
  if (cluster !== undefined || wanted === undefined) return undefined
  const previous = wanted === 'http' ? 'https' : 'http'
  const replicas = [...byOrdinal.values()]
  if (!replicas.some((replica) => runsWithOnly(replica, previous) || rejectsOwnUrl(replica))) return undefined
  // The only member needs no peer, and Kubernetes is about to replace its pod.
  if (set.replicas === 1 && replicas.some(({ pod }) => pod?.terminating)) return undefined
  const values =
    wanted === 'http' ? 'tls.peer.transition=true and the previous tls.peer.mode' : 'tls.peer.transition=true'
  const message = `the members use ${traffic[previous]} on the peer port, but the pod template accepts only ${traffic[wanted]}, so an updated pod \
cannot rejoin. No data is lost. Do not delete any pod. Upgrade with ${values}, and continue once all pods are updated`
  return warning('PeerTlsMismatch', wanted, message)
}
