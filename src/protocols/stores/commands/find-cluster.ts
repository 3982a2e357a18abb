/**
 * Other stores join a cluster through a member's client address, but Keelson's `--join` takes peer URLs. This module
 * fetches the peer URLs from the client address.
 */

import { existsSync } from 'node:fs'
import { mkdir, open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { causeMessage, errorMessage } from '../../../base/error-message.ts'
import { createLogger } from '../../../platform/telemetry/log.ts'
import { errorTable } from '../../../rules/errors.ts'
import { StoreUsageError } from './store-command.ts'

const attemptsMax = 30
const retryMs = 1_000
const responseTimeoutMs = 5_000
const loginErrors: readonly unknown[] = [errorTable.UserEmpty.text, errorTable.AnonymousOnReplica.text]

/** A file in the data directory that holds the client URL of the cluster being joined. */
const joinAddressFile = 'join-address'

export interface JoiningMember {
  readonly name: string
  readonly peerUrl: string
  readonly dataDir: string
  /** A client URL of the cluster to join, or undefined if none was given. */
  readonly clientUrl: string | undefined
}

interface ListedMember {
  /** Absent if the member has not started yet. */
  readonly name?: string
  readonly peerURLs?: readonly string[]
}

/**
 * Fetches the peer URLs of the cluster behind a client URL, for `--join`.
 *
 * A member that has already joined knows its peers, so it tries once and starts even without a response. A new member
 * retries, because the other members may be starting too. A new member also saves the client URL, so that a restart
 * after an interrupted first start never bootstraps a separate cluster.
 * @throws StoreUsageError
 */
export async function findCluster(joining: JoiningMember): Promise<Readonly<Record<string, string>>> {
  const { dataDir, clientUrl } = joining
  const hasJoined = existsSync(join(dataDir, 'member', 'state'))
  // A member that has already joined needs the saved address too. It may have stopped while still a learner, and must
  // then request promotion at that address.
  const url = clientUrl ?? (await readJoinAddress(dataDir))
  if (url === undefined) return {}
  if (!hasJoined) await saveJoinAddress(dataDir, url)
  for (let attemptsLeft = hasJoined ? 1 : attemptsMax; ; attemptsLeft--) {
    try {
      const members = await fetchMembers(url)
      // Skip the check if a member that has already joined is using its saved address, because that address may now
      // belong to another cluster.
      if (!hasJoined || clientUrl !== undefined) checkCanJoin(joining, { members, url, hasJoined })
      return { join: members.flatMap(({ name, peerURLs = [] }) => (name ? peerURLs : [])).join() }
    } catch (cause) {
      if (cause instanceof StoreUsageError) throw cause
      if (hasJoined) return {}
      const why = causeMessage(cause)
      if (attemptsLeft === 1) {
        const origin = clientUrl === undefined ? ` (named in ${join(dataDir, joinAddressFile)})` : ''
        throw new StoreUsageError(`cannot join the cluster at ${url}${origin}: ${why}`, { cause })
      }
      if (attemptsLeft === attemptsMax) logWaiting(url, why)
    }
    await pause(retryMs)
  }
}

function logWaiting(address: string, error: unknown): void {
  const logger = createLogger({ level: 'info', format: 'json', outputs: [], caller: 'cli/keelson.ts' })
  logger.warn('waiting to join the cluster', { address, error, 'tries-left': attemptsMax - 1 })
  logger.close()
}

/**
 * Rejects a duplicate name, since both members would count towards the quorum while only one runs. Also rejects data
 * from another cluster.
 */
function checkCanJoin(
  { name, peerUrl, dataDir }: JoiningMember,
  { members, url, hasJoined }: { members: readonly ListedMember[]; url: string; hasJoined: boolean },
): void {
  const sameName = members.find((member) => member.name === name)
  const sameAddress = members.find(({ peerURLs }) => peerURLs?.includes(peerUrl))
  if (!hasJoined && sameAddress?.name && sameAddress.name !== name) {
    throw new StoreUsageError(
      `${peerUrl} is the address of member ${JSON.stringify(sameAddress.name)} in the cluster at ${url}: ` +
        'choose another address, or remove that member first (keelsonctl member remove)',
    )
  }
  if (sameAddress !== undefined || (hasJoined && sameName !== undefined)) return
  if (hasJoined) {
    throw new StoreUsageError(
      `${dataDir} holds a member that does not belong to the cluster at ${url}: ` +
        'start it without a join address, or move the directory away to join as a new member',
    )
  }
  if (sameName !== undefined) {
    throw new StoreUsageError(
      `the cluster at ${url} has a member ${JSON.stringify(name)} already, at ${sameName.peerURLs?.join()}: ` +
        'choose another name, or remove that member first (keelsonctl member remove)',
    )
  }
}

async function readJoinAddress(dataDir: string): Promise<string | undefined> {
  const path = join(dataDir, joinAddressFile)
  return existsSync(path) ? (await readFile(path, 'utf8')).trim() : undefined
}

async function saveJoinAddress(dataDir: string, url: string): Promise<void> {
  try {
    await mkdir(dataDir, { recursive: true, mode: 0o700 })
    const file = await open(join(dataDir, joinAddressFile), 'w', 0o600)
    await file.writeFile(`${url}\n`)
    await file.sync()
    await file.close()
  } catch (cause) {
    throw new StoreUsageError(`cannot write to ${dataDir}: ${errorMessage(cause)}`, { cause })
  }
}

/** The peer port lists the members without a login, and then decides whether this process may join. */
async function fetchMembersFromPeerPort(clientUrl: string): Promise<readonly ListedMember[]> {
  const get = async (url: string): Promise<unknown> =>
    (await fetch(url, { signal: AbortSignal.timeout(responseTimeoutMs) })).json()
  const { peer_urls: [peerUrl] = [] } = (await get(`${clientUrl}/debug/vars`)) as { peer_urls?: string[] }
  // etcd does not report its peer URLs.
  if (peerUrl === undefined)
    throw new Error('it requires a login: add -- --join=PEER_URL instead of its client address')
  return (await get(`${peerUrl}/members`)) as ListedMember[]
}

async function fetchMembers(clientUrl: string): Promise<readonly ListedMember[]> {
  const response = await fetch(`${clientUrl}/v3/cluster/member/list`, {
    method: 'POST',
    body: '{}',
    signal: AbortSignal.timeout(responseTimeoutMs),
  })
  const { members = [], message } = (await response.json()) as { members?: ListedMember[]; message?: string }
  if (members.some(({ name }) => name)) return members
  if (loginErrors.includes(message)) return fetchMembersFromPeerPort(clientUrl)
  throw new Error(message ?? `the response (HTTP ${response.status}) lists no members`)
}
