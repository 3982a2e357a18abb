/** `clients`: lists the cluster's clients by load, and disconnects one. */
import { keyToBytes } from '../../../base/bytes.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { type ClientInfo, ClientsService, type MissingMember, Traffic } from '../../../generated/keelson/clients.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { duration, integer } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal, quote } from '../../../platform/command-line/go-text.ts'
import type { Work } from '../../../resources/client-load.ts'
import { checkFlagRange } from '../shared/arguments.ts'
import { warnOfMissingMembers } from '../shared/clients.ts'
import { command } from '../shared/command.ts'
import { callExplorer, formatKeyOrValue } from '../shared/explorer.ts'
import type { Json } from '../shared/json.ts'
import { headerJson } from '../shared/messages.ts'
import type { Session } from '../shared/session.ts'
import { formatColumns } from '../shared/table.ts'

const headers = [
  'Client',
  'Conns',
  'Watchers',
  'Reads/s',
  'Read bytes/s',
  'Writes/s',
  'Write bytes/s',
  'Mean wait',
  'Scanned/s',
  'Memory',
]
const noTraffic = Traffic.create({})

export const clients = command({
  name: 'clients',
  usage: 'clients [options] [disconnect <client>]',
  summary: 'Shows the clients of the whole cluster by load, or disconnects one',
  description: `Shows each client's traffic in the last ten seconds, the heaviest client first, with the prefixes that cause its
requests, bytes and scanned keys, and a hot key if it has one. A client is a user (user:NAME), otherwise a
certificate (cert:NAME), otherwise an address (address:IP). "clients disconnect <client>" closes a client's connections on all
members. Most clients reconnect at once, so add --block to stop one. Requires the root role.

WRITES/S counts the requests that change keys or leases, and READS/S counts everything else, including lease renewals
and watch events. MEAN WAIT is how long the client's requests wait, which includes waiting for a lock. SCANNED/S counts
the keys that its ranges, range deletes and searches visit: a sorted range with a limit of 1 returns one key, but scans
them all. MEMORY is what its requests and responses hold now. The prefixes are the five with the largest shares, and a
hot key has at least a fifth of the client's requests or bytes. Both are estimated from samples. Each member tracks its
512 heaviest clients, and the figures are summed over all members.`,
  flags: {
    limit: integer('number of clients to show, up to 1000', 20),
    block: duration(
      "with disconnect: also reject the client's requests for this long, up to 24h; 0 lifts an earlier block",
      0,
    ),
  },
  choices: ['disconnect'],
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf')
    const [action, client, ...extra] = args
    if (action === undefined) {
      if (given.has('block')) throw badArguments('--block needs a client: use "clients disconnect <client> --block"')
      return list(session, checkFlagRange('limit', flags.limit, 1, 1000))
    }
    if (action !== 'disconnect')
      throw badArguments(
        `unknown argument ${quote(Buffer.from(action))}: use "clients", or "clients disconnect <client>"`,
      )
    if (client === undefined || extra.length > 0)
      throw badArguments('clients disconnect needs one argument, a client as "clients" shows it, such as user:alice')
    const blockSeconds = Math.sign(flags.block) * Math.ceil(Math.abs(flags.block) / 1000)
    return disconnect(session, client, checkFlagRange('block, in seconds,', blockSeconds, 0, 86_400))
  },
})

async function list(session: Session, limit: number): Promise<void> {
  const response = await callExplorer(session, ClientsService.methods.clientList, { limit })
  const { header, clients: found, more, missingMembers, windowSeconds } = response
  const rows = found.map((client) => trafficCells(client, windowSeconds))
  const details = found.map((client) => describe(session, client, windowSeconds))
  await session.print({
    simple: () => {
      const [title = '', ...lines] = formatColumns({ headers, rows }).split(/(?<=\n)/)
      const detailLines = (i: number): string[] =>
        Object.entries(details[i] ?? {}).flatMap(([name, texts]) =>
          texts.map((text, row) => `  ${(row === 0 ? `${name}:` : '').padEnd(13)}${text}\n`),
        )
      return [title, ...lines.flatMap((line, i) => [line, ...detailLines(i)])]
    },
    table: () => ({
      headers: [...headers, ...Object.keys(details[0] ?? {})],
      rows: rows.map((cells, i) => [...cells, ...Object.values(details[i] ?? {}).map((texts) => texts.join(', '))]),
    }),
    json: () => ({
      header: headerJson(header),
      clients: found.map((client) => clientJson(client, windowSeconds)),
      more,
      missing_members: missingMembers.map(missingJson),
    }),
  })
  if (more) session.printStderr(`There are more than ${limit} clients: raise --limit to see them.`)
  warnOfMissingMembers(session, missingMembers, 'its clients are not included')
}

async function disconnect(session: Session, client: string, blockSeconds: number): Promise<void> {
  session.rejectFormats('table')
  const response = await callExplorer(session, ClientsService.methods.clientDisconnect, { client, blockSeconds })
  const { header, connections, missingMembers } = response
  const closed = `Closed ${connections} ${connections === 1 ? 'connection' : 'connections'} of ${escapeForTerminal(client)}.`
  const outlook =
    blockSeconds > 0
      ? `Its requests are rejected for ${blockSeconds} s.`
      : 'The client is not blocked, and may reconnect: use --block to stop it.'
  await session.print({
    simple: () => [`${closed} ${outlook}\n`],
    json: () => ({ header: headerJson(header), connections, missing_members: missingMembers.map(missingJson) }),
  })
  warnOfMissingMembers(session, missingMembers, 'the client may still use that member')
}

function trafficCells(client: ClientInfo, seconds: number): string[] {
  const { id, connections, watchers, reads = noTraffic, writes = noTraffic } = client
  const requests = reads.requests + writes.requests
  return [
    id,
    String(connections),
    String(watchers),
    ...[reads, writes].flatMap((each) => [
      formatRate(each.requests, seconds),
      formatBinarySize(Math.round(each.bytes / seconds)),
    ]),
    requests === 0 ? '-' : `${((reads.waitMs + writes.waitMs) / requests).toFixed(1)} ms`,
    formatRate(reads.keysScanned + writes.keysScanned, seconds),
    formatBinarySize(client.memoryBytes),
  ]
}

/** Returns the lines of each detail. */
function describe(session: Session, client: ClientInfo, seconds: number): Record<string, string[]> {
  const names = (values: readonly string[]): string[] =>
    values.length === 0 ? [] : [escapeForTerminal(values.join(', '))]
  const rates = ({ requests, bytes, keysScanned = 0 }: Work): string =>
    [
      requests > 0 && `${formatRate(requests, seconds)}/s`,
      bytes > 0 && `${formatBinarySize(Math.ceil(bytes / seconds))}/s`,
      keysScanned > 0 && `${formatRate(keysScanned, seconds)} scanned/s`,
    ]
      .filter((part) => part !== false)
      .join(', ')
  const prefixes = (traffic = noTraffic): string[] =>
    traffic.prefixes.map((each) => `${formatKeyOrValue(session, each.prefix) || '(no prefix)'} (${rates(each)})`)
  const hotKeys = Object.entries({ writes: client.writes?.hotKey, reads: client.reads?.hotKey }).flatMap(
    ([kind, hot]) =>
      hot === undefined
        ? []
        : `${formatKeyOrValue(session, hot.key)}${hot.truncated ? '...' : ''} (${kind}: ${rates(hot)})`,
  )
  const except =
    client.notBlockedOn.length === 0
      ? ''
      : `, but not on ${escapeForTerminal(client.notBlockedOn.join(', '))}: block it again`
  return {
    blocked: client.blockedSeconds === 0 ? [] : [`for another ${client.blockedSeconds} s${except}`],
    rejected: client.rejectedRequests === 0 ? [] : [`${formatRate(client.rejectedRequests, seconds)} requests/s`],
    writes: prefixes(client.writes),
    reads: prefixes(client.reads),
    'hot key': hotKeys,
    addresses: names(client.addresses),
    certificate: names(client.certificateNames),
    'user agent': names(client.userAgents),
    members: names(client.members),
  }
}

function formatRate(count: number, seconds: number): string {
  const rate = count / seconds
  return rate.toFixed(rate === 0 || rate >= 100 ? 0 : 1)
}

function clientJson(client: ClientInfo, seconds: number): Json {
  const trafficJson = ({ requests, bytes, waitMs, keysScanned, prefixes, hotKey } = noTraffic): Json => ({
    requests_per_second: requests / seconds,
    bytes_per_second: bytes / seconds,
    keys_scanned_per_second: keysScanned / seconds,
    mean_wait_ms: requests === 0 ? 0 : waitMs / requests,
    prefixes: prefixes.map((each) => ({
      prefix: keyToBytes(each.prefix),
      requests_per_second: each.requests / seconds,
      bytes_per_second: each.bytes / seconds,
      keys_scanned_per_second: each.keysScanned / seconds,
    })),
    ...(hotKey !== undefined && {
      hot_key: {
        key: keyToBytes(hotKey.key),
        truncated: hotKey.truncated,
        requests_per_second: hotKey.requests / seconds,
        bytes_per_second: hotKey.bytes / seconds,
      },
    }),
  })
  return {
    id: client.id,
    user: client.user,
    certificate_names: client.certificateNames,
    addresses: client.addresses,
    user_agents: client.userAgents,
    members: client.members,
    connections: client.connections,
    watchers: client.watchers,
    reads: trafficJson(client.reads),
    writes: trafficJson(client.writes),
    memory_bytes: client.memoryBytes,
    rejected_per_second: client.rejectedRequests / seconds,
    blocked_seconds: client.blockedSeconds,
    ...(client.notBlockedOn.length > 0 && { not_blocked_on: client.notBlockedOn }),
  }
}

function missingJson({ id, name, error }: MissingMember): Json {
  return { id, name, error }
}
