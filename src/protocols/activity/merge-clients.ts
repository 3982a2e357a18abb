/** Adds up the client lists of several members. */
import { ClientInfo, type ClientListResponse, type MemberLoad, Traffic } from '../../generated/keelson/clients.ts'
import { loadOf } from '../../resources/client-load.ts'
import { byLoad, distinctDetails } from './client-table.ts'
import { addWork, mergeHotKeys, rankPrefixes } from './heavy-keys.ts'

interface MemberList {
  readonly member: string
  readonly response: Pick<ClientListResponse, 'clients' | 'more' | 'omittedLoad' | 'omittedWriteLoad'>
}

/** Returns one entry for each client id, the heaviest first. */
export function mergeClients(lists: readonly MemberList[]): ClientInfo[] {
  const merged = new Map<string, Map<MemberList, ClientInfo>>()
  for (const list of lists)
    for (const part of list.response.clients) merged.set(part.id, (merged.get(part.id) ?? new Map()).set(list, part))
  const totalLoads = sumMemberLoads(lists)
  return [...merged]
    .map(([id, byMember]) => ({ ...mergeClient(id, byMember, lists), memberLoads: findLoads(byMember, totalLoads) }))
    .sort(byLoad)
}

function writeLoadOf({ writes }: ClientInfo): number {
  return writes === undefined ? 0 : loadOf(writes)
}

/** The load that stays on the member that a client uses: its reads, and the memory that it holds. */
function localLoadOf(part: ClientInfo): number {
  return part.load - writeLoadOf(part)
}

/** Every member stores and applies every write, whichever member has received it. */
function sumMemberLoads(lists: readonly MemberList[]): Map<MemberList, number> {
  const writeLoad = sum(lists, ({ response }) => response.omittedWriteLoad + sum(response.clients, writeLoadOf))
  return new Map(
    lists.map((list) => {
      const { clients, omittedLoad, omittedWriteLoad } = list.response
      return [list, writeLoad + sum(clients, localLoadOf) + omittedLoad - omittedWriteLoad]
    }),
  )
}

function findLoads(
  byMember: ReadonlyMap<MemberList, ClientInfo>,
  totalLoads: ReadonlyMap<MemberList, number>,
): MemberLoad[] {
  const writeLoad = sum([...byMember.values()], writeLoadOf)
  return [...totalLoads].flatMap(([list, totalLoad]) => {
    const part = byMember.get(list)
    const load = writeLoad + (part === undefined ? 0 : localLoadOf(part))
    return load > 0 ? [{ member: list.member, load, totalLoad }] : []
  })
}

/** A truncated list of 0.9 may omit a client that its member blocks, so only a complete list proves that a block is missing. */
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
    rejectedRequests: sum(parts, ({ rejectedRequests }) => rejectedRequests),
    load: sum(parts, ({ load }) => load),
    memoryBytes: sum(parts, ({ memoryBytes }) => memoryBytes),
    blockedSeconds,
    notBlockedOn: blockedSeconds > 0 ? findMembersWithoutBlock(byMember, lists).sort() : [],
  })
}

function mergeTraffic(parts: readonly Traffic[]): Traffic {
  const totals = addWork(parts)
  const prefixes = parts.flatMap((part) => part.prefixes)
  return Traffic.create({
    ...totals,
    waitMs: sum(parts, ({ waitMs }) => waitMs),
    prefixes: rankPrefixes(prefixes, totals),
    hotKey: mergeHotKeys(parts.flatMap(({ hotKey }) => hotKey ?? [])),
  })
}

function sum<T>(items: readonly T[], amountOf: (item: T) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0)
}
