import { hexId } from '../../../base/bytes.ts'
import { formatByteSize, roundToEven } from '../../../base/format-size.ts'
import { DialError, isTransient } from '../../../client/errors.ts'
import type { Client, StatusResponse } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { hasReason } from '../../../rules/errors.ts'
import { command } from '../shared/command.ts'
import { clusterFlag, resolveTargetEndpoints } from '../shared/endpoints.ts'
import { field, headerFields } from '../shared/fields.ts'
import { type Json, omitZeroValues } from '../shared/json.ts'
import { headerJson } from '../shared/messages.ts'
import { fetchRegionSummary, type RegionSummary } from '../shared/regions.ts'
import { logInForRescue } from '../shared/rescue-login.ts'
import type { Session } from '../shared/session.ts'

interface EndpointStatus {
  readonly endpoint: string
  readonly status: StatusResponse
  readonly region: RegionSummary | undefined
}

const headers = [
  'Endpoint',
  'ID',
  'Version',
  'Storage Version',
  'DB Size',
  'In Use',
  'Percentage Not In Use',
  'Quota',
  'Is Leader',
  'Is Learner',
  'Raft Term',
  'Raft Index',
  'Raft Applied Index',
  'Errors',
  'Downgrade Target Version',
  'Downgrade Enabled',
]

const regionHeaders = ['Region', 'Speaker', 'Region Lag']

export const endpointStatus = command({
  name: 'status',
  usage: 'endpoint status',
  summary: "Shows each endpoint's version, size, role and Raft position",
  examples: ['endpoint status --cluster -w table'],
  description: `Shows the status of each endpoint.
The simple format shows ${headers.map((each) => each.toLowerCase()).join(', ')}.
Early commit is on by default. If a member has it off, or runs with --enable-fast-path, the table and json formats show whether
early commit is on, and whether the fast path is open or why it is closed.
In a multi-region cluster, all formats add the region, its speaker (the region leader), and its lag in entries.`,
  flags: clusterFlag,
  async run({ session, flags }) {
    session.rejectFormats('protobuf')
    const client = await session.client()
    const found: EndpointStatus[] = []
    let cause: Error | undefined
    for (const endpoint of await resolveTargetEndpoints(session, flags.cluster)) {
      try {
        found.push(await fetchStatusWithAnyLogin(session, client, endpoint))
      } catch (error) {
        if (!(error instanceof Error)) throw error
        cause = error
        session.printStderr(`Failed to get the status of endpoint ${endpoint} (${error.message})`)
      }
    }
    await session.print({
      simple: () => found.map((each) => `${[...cells(each), ...regionCells(each)].join(', ')}\n`),
      json: () => (found.length === 0 ? null : found.map(statusJson)),
      fields: (hex) => found.map((each) => statusFields(each, hex)).join(''),
      table: () => withRegions(statusTable(found), found),
    })
    if (cause !== undefined) throw new Failure(ExitCode.Error, '', { cause })
  },
})

/** The status needs no quorum, but the ordinary login before it does. */
async function fetchStatusWithAnyLogin(session: Session, client: Client, endpoint: string): Promise<EndpointStatus> {
  try {
    return await fetchStatus(client, { endpoint })
  } catch (error) {
    if (!(error instanceof Error) || !isTransient(error) || error.cause instanceof DialError) throw error
    const token = await logInForRescue(session, client, { endpoint }).catch((rejection: unknown) => {
      if (!hasReason(rejection, 'PermissionDenied')) throw rejection
      throw new Error(`${error.message}: without a quorum, only a user with the root role can log in`, { cause: error })
    })
    if (token === undefined) throw error
    return fetchStatus(client, { endpoint, token })
  }
}

async function fetchStatus(client: Client, options: { endpoint: string; token?: string }): Promise<EndpointStatus> {
  const status = await client.maintenance.status(options)
  const region = await fetchRegionSummary(client, options, status.header?.memberId ?? 0n)
  return { endpoint: options.endpoint, status, region }
}

/** etcdctl's columns, plus those of early commit and the fast path, unless all members have the defaults. */
function statusTable(found: readonly EndpointStatus[]): { headers: string[]; rows: string[][] } {
  if (found.every(({ status }) => status.earlyCommit === undefined && status.fastPath === undefined))
    return { headers, rows: found.map(cells) }
  const rows = found.map((each) => [...cells(each), fastPathText(each.status), earlyCommitText(each.status)])
  return { headers: [...headers, 'Fast Path', 'Early Commit'], rows }
}

/** A member with the default flags reports nothing, and neither does one of etcd. */
function earlyCommitText({ earlyCommit }: StatusResponse): string {
  if (earlyCommit === undefined) return 'default'
  return earlyCommit.enabled ? 'on' : 'off'
}

function fastPathText({ fastPath }: StatusResponse): string {
  if (fastPath === undefined) return 'off'
  return fastPath.open ? 'open' : `closed: ${fastPath.reason}`
}

function cells({ endpoint, status }: EndpointStatus): string[] {
  const memberId = status.header?.memberId ?? 0n
  return [
    endpoint,
    hexId(memberId),
    status.version,
    status.storageVersion,
    formatByteSize(status.dbSize),
    formatByteSize(status.dbSizeInUse),
    `${unusedPercent(status)}%`,
    formatByteSize(status.dbSizeQuota),
    String(status.leader === memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(', '),
    status.downgradeInfo?.targetVersion ?? '',
    String(status.downgradeInfo?.enabled ?? false),
  ]
}

function withRegions(table: ReturnType<typeof statusTable>, found: readonly EndpointStatus[]): typeof table {
  if (found.every(({ region }) => region === undefined)) return table
  const added = found.map(regionCells)
  const rows = table.rows.map((row, i) => [...row, ...regionHeaders.map((_, column) => added[i]?.[column] ?? '')])
  return { headers: [...table.headers, ...regionHeaders], rows }
}

function regionCells({ region }: EndpointStatus): string[] {
  return region === undefined ? [] : [region.name, escapeForTerminal(region.speaker), String(region.lag)]
}

function unusedPercent({ dbSize, dbSizeInUse }: StatusResponse): number {
  return dbSize === 0 ? 0 : roundToEven((1 - dbSizeInUse / dbSize) * 100)
}

function statusJson({ endpoint, status, region }: EndpointStatus): Json {
  const { downgradeInfo, earlyCommit, fastPath } = status
  const fields = omitZeroValues({
    header: headerJson(status.header),
    version: status.version,
    dbSize: status.dbSize,
    leader: status.leader,
    raftIndex: status.raftIndex,
    raftTerm: status.raftTerm,
    raftAppliedIndex: status.raftAppliedIndex,
    errors: status.errors,
    dbSizeInUse: status.dbSizeInUse,
    isLearner: status.isLearner,
    storageVersion: status.storageVersion,
    dbSizeQuota: status.dbSizeQuota,
    downgradeInfo:
      downgradeInfo && omitZeroValues({ enabled: downgradeInfo.enabled, targetVersion: downgradeInfo.targetVersion }),
    earlyCommit: earlyCommit && { enabled: earlyCommit.enabled },
    fastPath: fastPath && { open: fastPath.open, reason: fastPath.reason },
  })
  return { Endpoint: endpoint, Status: fields, ...(region && { Region: { ...region } }) }
}

function statusFields({ endpoint, status, region }: EndpointStatus, hex: boolean): string {
  const lines = [
    headerFields(status.header, hex),
    field('Version', status.version),
    field('StorageVersion', status.storageVersion),
    field('DBSize', status.dbSize),
    field('DBSizeInUse', status.dbSizeInUse),
    field('DBSizeQuota', status.dbSizeQuota),
    field('Leader', status.leader),
    field('IsLearner', status.isLearner),
    field('RaftIndex', status.raftIndex),
    field('RaftAppliedIndex', status.raftAppliedIndex),
    field('Errors', { bare: `[${status.errors.join(' ')}]` }),
    field('Endpoint', endpoint),
    field('DowngradeTargetVersion', status.downgradeInfo?.targetVersion ?? ''),
    field('DowngradeEnabled', status.downgradeInfo?.enabled ?? false),
  ]
  if (region !== undefined)
    lines.push(field('Region', region.name), field('Speaker', region.speaker), field('RegionLag', region.lag))
  return `${lines.join('')}\n`
}
