/** The input to the `doctor` checks. It is gathered up front, so that the checks are pure functions. */
import { hexId } from '../../base/bytes.ts'
import type { ClientListResponse } from '../../generated/keelson/clients.ts'
import type { ReplicaStatus } from '../../generated/keelson/replica.ts'
import type { ScrubStatus } from '../../generated/keelson/scrub.ts'
import type { ClusterView } from './cluster-view.ts'

export interface CertificateEvidence {
  /** The address that presented the certificate, such as `10.0.0.1:2379`, or the path of the client certificate. */
  readonly presentedBy: string
  readonly subject: string
  /** Unix milliseconds. Undefined if no certificate could be read, in which case `trouble` has the reason. */
  readonly validToMs: number | undefined
  /** Undefined if only the expiry is known. */
  readonly validFromMs?: number | undefined
  readonly trouble: string
}

export interface MemberHash {
  readonly memberId: bigint
  readonly hash: number
  readonly revision: number
  readonly compactRevision: number
  /** True if the member has no key at that revision. */
  readonly isEmpty: boolean
}

export interface ReplicaEvidence {
  /** Undefined if the cluster has no leader or no replica service, or if the request failed. */
  readonly status?: ReplicaStatus | undefined
  /** Why the status could not be read or, if there is a status, why the hashes could not be compared. */
  readonly trouble?: string
}

/** The heaviest clients, or why they could not be listed. */
export type ClientEvidence =
  Pick<ClientListResponse, 'clients' | 'missingMembers' | 'windowSeconds'> | { readonly trouble: string }

export interface Evidence {
  readonly view: ClusterView
  readonly certificates: readonly CertificateEvidence[]
  /** The hashes of the reachable members, or undefined if hashes were not requested. */
  readonly hashes: readonly MemberHash[] | undefined
  /** The results of `--scrub`, by member ID. */
  readonly scrubs?: ReadonlyMap<bigint, ScrubStatus> | undefined
  readonly replica?: ReplicaEvidence
  /** Undefined for etcd, and in the console, where all users share the findings. */
  readonly clients?: ClientEvidence | undefined
  /** The local time, in Unix milliseconds. */
  readonly nowMs: number
}

/** Groups member ids by hash, for reporting. */
export function groupMembersByHash(hashes: readonly MemberHash[]): ReadonlyMap<string, readonly string[]> {
  const groups = new Map<string, string[]>()
  for (const { memberId, hash, compactRevision } of hashes) {
    // Hashes with different compact revisions are expected to differ.
    const group = `${hash} from ${compactRevision}`
    groups.set(group, [...(groups.get(group) ?? []), hexId(memberId)])
  }
  return groups
}
