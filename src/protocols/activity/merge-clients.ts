/** Adds up the client lists of several members. */
import { ClientInfo, Traffic } from '../../generated/keelson/clients.ts'
import { byLoad, distinctDetails } from './client-table.ts'
import { busiestPrefixes } from './key-sample.ts'

/** Returns one entry for each client id, the heaviest first. */
export function mergeClients(parts: readonly ClientInfo[]): ClientInfo[] {
  const merged = new Map<string, ClientInfo[]>()
  for (const part of parts) merged.set(part.id, [...(merged.get(part.id) ?? []), part])
  return [...merged].map(([id, own]) => mergeClient(id, own)).sort(byLoad)
}

function mergeClient(id: string, parts: readonly ClientInfo[]): ClientInfo {
  return ClientInfo.create({
    id,
    user: parts[0]?.user ?? '',
    certificateNames: distinctDetails(parts.flatMap(({ certificateNames }) => certificateNames)),
    addresses: distinctDetails(parts.flatMap(({ addresses }) => addresses)),
    userAgents: distinctDetails(parts.flatMap(({ userAgents }) => userAgents)),
    members: parts.flatMap(({ members }) => members).sort(),
    connections: sum(parts, ({ connections }) => connections),
    watchers: sum(parts, ({ watchers }) => watchers),
    reads: mergeTraffic(parts.flatMap(({ reads }) => reads ?? [])),
    writes: mergeTraffic(parts.flatMap(({ writes }) => writes ?? [])),
    load: sum(parts, ({ load }) => load),
    memoryBytes: sum(parts, ({ memoryBytes }) => memoryBytes),
    blockedSeconds: Math.max(...parts.map(({ blockedSeconds }) => blockedSeconds)),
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
