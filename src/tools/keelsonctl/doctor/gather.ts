/** Gathers the evidence that `doctor` needs in addition to the cluster view. */
import { X509Certificate } from 'node:crypto'
import { causeMessage } from '../../../base/error-message.ts'
import { codeOf } from '../../../client/errors.ts'
import type { Client, TlsOptions } from '../../../client/index.ts'
import { ClientsService } from '../../../generated/keelson/clients.ts'
import { ReplicaService } from '../../../generated/keelson/replica.ts'
import { type ClusterView, isDirectlyReachable } from '../../../operations/doctor/cluster-view.ts'
import type {
  CertificateEvidence,
  ClientEvidence,
  MemberHash,
  ReplicaEvidence,
} from '../../../operations/doctor/evidence.ts'
import { Code } from '../../../rules/errors.ts'
import { getLag, isRemoteReachable } from '../../../state/cluster/replica-status.ts'
import { fetchCertificate, type MemberAccess } from '../shared/member-http.ts'

/** Fetches the certificates of all TLS client URLs, and adds this client's own certificate. */
export async function gatherCertificates(
  view: ClusterView,
  own: MemberAccess & { readonly path: string },
  timeoutMs: number,
): Promise<readonly CertificateEvidence[]> {
  const endpoints = view.members.flatMap(({ member, endpoint }) => [endpoint, ...member.clientUrls])
  const secure = [...new Set(endpoints)].filter(
    (endpoint) => /^(https|unixs):/.test(endpoint) || impliesTls(endpoint, own.tls),
  )
  const unique = secure.filter((endpoint) => !secure.includes(`https://${endpoint}`))
  const presented = await Promise.all(unique.map((endpoint) => inspectCertificate(endpoint, own, timeoutMs)))
  const { cert } = own.tls ?? {}
  if (cert === undefined) return presented
  const { validFrom, validTo, subject } = new X509Certificate(cert)
  const validity = { validFromMs: Date.parse(validFrom), validToMs: Date.parse(validTo) }
  return [...presented, { presentedBy: own.path, subject, ...validity, trouble: '' }]
}

/** An endpoint without a scheme uses TLS if the client has TLS settings. */
function impliesTls(endpoint: string, tls: TlsOptions | undefined): boolean {
  return tls !== undefined && endpoint !== '' && !endpoint.includes('://')
}

async function inspectCertificate(
  endpoint: string,
  access: MemberAccess,
  timeoutMs: number,
): Promise<CertificateEvidence> {
  const address = endpoint.replace(/^https:\/\//, '')
  try {
    const certificate = await fetchCertificate(endpoint, access, timeoutMs)
    const { subject = '', validFromMs, validToMs } = certificate ?? {}
    return { presentedBy: address, subject, validFromMs, validToMs, trouble: '' }
  } catch (error) {
    if (!(error instanceof Error)) throw error
    return { presentedBy: address, subject: '', validToMs: undefined, trouble: error.message }
  }
}

/** Fetches each reachable member's hash at a revision that all of them have. */
export async function gatherHashes(
  client: Client,
  view: ClusterView,
  timeoutMs: number,
): Promise<readonly MemberHash[]> {
  const reachable = view.members.filter(isDirectlyReachable)
  const revision = Math.min(...reachable.map(({ status }) => status?.header?.revision ?? 0))
  const hashes = await Promise.all(
    reachable.map(async ({ member, endpoint }) => {
      const { count } = await client.kv.get('', {
        prefix: true,
        countOnly: true,
        serializable: true,
        revision,
        endpoint,
        timeoutMs,
      })
      const { hash, compactRevision } = await client.maintenance.hashKv(revision, { endpoint, timeoutMs })
      return { endpoint, memberId: member.id, hash, revision, compactRevision, isEmpty: count === 0 }
    }),
  )
  if (!hashes.some(({ compactRevision }) => compactRevision === revision)) return hashes
  // At the compact revision, only some members may have kept their hash from before the compaction. In an idle cluster, that
  // lasts until the next write. A request for the current revision always hashes the data that the compaction kept.
  return Promise.all(
    hashes.map(async (found) => {
      if (found.compactRevision === revision) return found
      const { endpoint } = found
      const { hash, hashRevision, compactRevision } = await client.maintenance.hashKv(0, { endpoint, timeoutMs })
      return hashRevision === revision ? { ...found, hash, compactRevision } : found
    }),
  )
}

/** Each member has at most one client that causes most of its load, and that client is near the top of the list. */
const gatheredClients = 20

/** Lists the heaviest clients of all members. The member rejects the call unless the user has the root role. */
export async function gatherClients(
  client: Client,
  view: ClusterView,
  timeoutMs: number,
): Promise<ClientEvidence | undefined> {
  // A member without a leader would wait for one to validate the login, and other checks report that problem.
  const source = view.members.find(
    (each) => isDirectlyReachable(each) && !each.member.isLearner && each.status?.leader !== 0n,
  )
  if (source === undefined) return undefined
  try {
    const options = { endpoint: source.endpoint, timeoutMs }
    return await client.call(ClientsService.methods.clientList, { limit: gatheredClients }, options)
  } catch (error) {
    const code = codeOf(error)
    if (code === undefined) throw error
    // etcd does not have this service.
    return code === Code.Unimplemented ? undefined : { trouble: causeMessage(error) }
  }
}

/** Fetches the leader's replica status. With `verify`, the leader compares hashes if it is copying revisions. */
export async function gatherReplica(
  client: Client,
  view: ClusterView,
  { verify, timeoutMs }: { readonly verify: boolean; readonly timeoutMs: number },
): Promise<ReplicaEvidence> {
  const reachable = view.members.filter(isDirectlyReachable)
  // A follower forwards the request to the leader.
  const source =
    reachable.find(({ member, status }) => status?.leader === member.id) ??
    reachable.find(({ member, status }) => !member.isLearner && status?.leader !== 0n)
  if (source === undefined) return {}
  const { endpoint } = source
  let status: ReplicaEvidence['status']
  try {
    status = await client.call(ReplicaService.methods.status, {}, { endpoint, timeoutMs })
    if (!verify || getLag(status) === undefined || !isRemoteReachable(status)) return { status }
    return { status: await client.call(ReplicaService.methods.status, { verify }, { endpoint, timeoutMs: 0 }) }
  } catch (error) {
    const code = codeOf(error)
    if (code === undefined) throw error
    // etcd does not have this service.
    return code === Code.Unimplemented ? {} : { status, trouble: causeMessage(error) }
  }
}
