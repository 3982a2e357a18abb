/** Observes the cluster that compacts, for a revert that a member of release 0.7 has previewed without a forecast. */
import { causeMessage } from '../../base/error-message.ts'
import { Code } from '../../base/errors.ts'
import { codeOf } from '../../client/errors.ts'
import { Client } from '../../client/index.ts'
import { ChangeAction, type EditResponse } from '../../generated/keelson/explorer.ts'
import { ReplicaService, ReplicaStatus } from '../../generated/keelson/replica.ts'
import { type ClusterView, getMemberDisplayName } from '../../operations/doctor/cluster-view.ts'
import { estimateRevertHazard, type RevertSize } from '../../operations/doctor/revert-estimate.ts'
import { isKind } from '../../state/cluster/origin.ts'
import { acceptsWrites } from '../../state/cluster/replica-state.ts'
import { ClusterObserver } from './shared/cluster-observer.ts'
import type { Session } from './shared/session.ts'

/** What a row takes besides its key and value, and what the quota reserves for it until it is written. */
const rowOverheadBytes = 64
const putCostBytes = 256

/** Returns the cause if the revision is in danger, as a preview's `hazard` does. */
export async function estimateHazard(session: Session, previews: readonly EditResponse[]): Promise<string | undefined> {
  const revert = measureRevert(previews)
  const client = await session.client()
  const view = await observe(session, client, await session.endpoints())
  const source = await findSource(client, view)
  if (source === undefined) return judge(view, revert)
  const unknown = (cause: string): string | undefined =>
    revert.isOneTransaction ? undefined : `the limits of this replica's source are unknown (${cause})`
  const { endpoints, remoteClusterId } = source
  if (endpoints.length === 0) return unknown('the proxy does not name it')
  try {
    await using sourceClient = new Client({ ...(await session.clientOptions()), endpoints })
    const sourceView = await observe(session, sourceClient, endpoints)
    if (sourceView.clusterId !== remoteClusterId) return unknown(`${endpoints.join(',')} is another cluster from here`)
    const hazard = judge(sourceView, revert)
    return hazard && `at this replica's source, ${hazard}`
  } catch (error) {
    if (codeOf(error) === undefined) throw error
    return unknown(causeMessage(error))
  }
}

async function observe(session: Session, client: Client, endpoints: readonly string[]): Promise<ClusterView> {
  const options = { access: await session.access(), timeoutMs: session.globals['command-timeout'], asksPeers: true }
  return new ClusterObserver(client, endpoints, options).observe()
}

/** Returns the status if the cluster is a replica. It is empty behind a proxy, which has no Replica service. */
async function findSource(client: Client, { endpoints = [] }: ClusterView): Promise<ReplicaStatus | undefined> {
  try {
    const status = await client.call(ReplicaService.methods.status, {})
    return acceptsWrites(status) ? undefined : status
  } catch (error) {
    if (codeOf(error) !== Code.Unimplemented) throw error
    return endpoints.some(({ status }) => isKind(status?.origin, 'replica')) ? ReplicaStatus.create() : undefined
  }
}

function judge({ members, endpoints = [] }: ClusterView, revert: RevertSize): string | undefined {
  const statuses = endpoints.flatMap(({ status }) => status ?? [])
  const isEtcd = statuses.length > 0 && statuses.every(({ origin }) => origin === undefined)
  if (isEtcd) return undefined
  const links = members.flatMap((view) => view.links ?? [])
  const observed = members.map(({ member, status, metrics, reason }) => ({
    ...{ name: getMemberDisplayName(member), status, metrics },
    isDown: reason === 'StateDamaged' || (links.length > 0 && !links.some((each) => each.get(member.id))),
  }))
  return estimateRevertHazard(observed, revert)
}

function measureRevert(previews: readonly EditResponse[]): RevertSize {
  const batches = previews.map(({ changes }) => changes.filter(({ action }) => action !== ChangeAction.SKIP))
  const sizeOf = (changes: EditResponse['changes'], overheadBytes: number): number =>
    changes.reduce((sum, { key, afterBytes }) => sum + key.length + afterBytes + overheadBytes, 0)
  const growth = {
    rowBytes: sizeOf(batches.flat(), rowOverheadBytes),
    costBytesMax: Math.max(...batches.map((changes) => sizeOf(changes, putCostBytes))),
    changedKeys: batches.flat().length,
  }
  return { growth, isOneTransaction: batches.length === 1 }
}
