/** Adds up the client lists of several members. */
import { ClientInfo, type ClientListResponse, Traffic } from '../../generated/keelson/clients.ts'
import { byLoad, distinctDetails } from './client-table.ts'
import { busiestPrefixes } from './key-sample.ts'

interface MemberList {
  readonly member: string
  readonly response: Pick<ClientListResponse, 'clients' | 'more'>
}

/** Returns one entry for each client id, the heaviest first. */
export function mergeClients(lists: readonly MemberList[]): ClientInfo[] {
  const merged = new Map<string, Map<MemberList, ClientInfo>>()
  for (const list of lists)
    for (const part of list.response.clients) merged.set(part.id, (merged.get(part.id) ?? new Map()).set(list, part))
  return [...merged].map(([id, byMember]) => mergeClient(id, byMember, lists)).sort(byLoad)
}

/** A truncated list may omit a client that its member blocks, so only a complete list proves that a block is missing. */
function findMembersWithoutBlock(
  byMember: ReadonlyMap<MemberList, ClientInfo>,
  lists: readonly MemberList[],
): string[] {
  return lists.flatMap((list) => {
    const part = byMember.get(list)
    return (part === undefined ? !list.response.more : part.blockedSeconds === 0) ? [list.member] : []
  })
}

function mergeClient(
  id: string,
  byMember: ReadonlyMap<MemberList, ClientInfo>,
  lists: readonly MemberList[],
): ClientInfo {
  const parts = [...byMember.values()]
  const blockedSeconds = Math.max(...parts.map((part) => part.blockedSeconds))
  return ClientInfo.create({
    id,
    user: parts[0]?.user ?? '',
    certificateNames: distinctDetails(parts.flatMap(({ certificateNames }) => certificateNames)),
    addresses: distinctDetails(parts.flatMap(({ addresses }) => addresses)),
    userAgents: distinctDetails(parts.flatMap(({ userAgents }) => userAgents)),
    members: [...byMember]
      .flatMap(([{ member }, { load, connections }]) => (load + connections > 0 ? [member] : []))
      .sort(),
    connections: sum(parts, ({ connections }) => connections),
    watchers: sum(parts, ({ watchers }) => watchers),
    reads: mergeTraffic(parts.flatMap(({ reads }) => reads ?? [])),
    writes: mergeTraffic(parts.flatMap(({ writes }) => writes ?? [])),
    load: sum(parts, ({ load }) => load),
    memoryBytes: sum(parts, ({ memoryBytes }) => memoryBytes),
    blockedSeconds,
    notBlockedOn: blockedSeconds > 0 ? findMembersWithoutBlock(byMember, lists).sort() : [],
  })
}

function mergeTraffic(parts: readonly Traffic[]): Traffic {
  const counts = new Map<string, number>()
  for (const { prefix, requests } of parts.flatMap(({ prefixes }) => prefixes))
    counts.set(prefix, (counts.get(prefix) ?? 0) + requests)
  return Traffic.create({
    requests: sum(parts, ({ requests }) => requests),
    bytes: sum(parts, ({ bytes }) => bytes),
    waitMs: sum(parts, ({ waitMs }) => waitMs),
    keysScanned: sum(parts, ({ keysScanned }) => keysScanned),
    prefixes: busiestPrefixes(counts).map(([prefix, requests]) => ({ prefix, requests })),
  })
}

function sum<T>(items: readonly T[], amountOf: (item: T) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0)
}
