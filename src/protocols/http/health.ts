/**
 * HTTP health endpoints: etcd's traditional `/health`, and Kubernetes-style `/livez` and `/readyz`.
 *
 * - `/health` requires no alarms, a leader and a successful linearizable read.
 * - `/livez` checks only that the process can read its own state, so a member is not restarted because others are down.
 * - `/readyz` checks what is needed to serve clients.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { AlarmType, AlarmTypeName } from '../../generated/etcdserverpb/maintenance.ts'
import { errorTable, RequestError } from '../../rules/errors.ts'
import type { Probe } from '../api/calls/probe.ts'
import { sendNotFound, sendText } from './reply.ts'

/** The member state that the checks inspect, and listeners for their results. */
export interface HealthPort extends Probe {
  /** False until the client port serves, and while it drains. The metrics port opens earlier, and closes later. */
  servesClients(): boolean
  /** Called with the result of each `/health` request. */
  onHealth?(healthy: boolean): void
  /** Called with the result of each individual check. */
  onCheck?(probe: 'livez' | 'readyz', name: string, ok: boolean): void
}

/** etcd lacks these checks. They are listed only when they fail, so that the output of a healthy member equals etcd's. */
const writableCheck = 'disk_writable'
const servingCheck = 'serving_clients'
const keepingUpCheck = 'keeping_up'

/**
 * Serves `GET /health`. `?serializable=true` skips checks that need other members, and `?exclude=NOSPACE` ignores that
 * alarm.
 */
export async function serveHealth(port: HealthPort, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const query = queryOf(request)
  const reason = await unhealthyReason(port, {
    serializable: query.get('serializable') === 'true',
    excludedAlarms: new Set(query.getAll('exclude')),
  })
  port.onHealth?.(reason === '')
  const body = formatHealth(reason)
  if (reason === '') sendText(response, 200, body)
  else sendText(response, 503, `${body}\n`)
}

/** @param reason '' if the member is healthy */
export function formatHealth(reason: string): string {
  return JSON.stringify({ health: reason === '' ? 'true' : 'false', reason })
}

/** Manifests for etcd use both forms to decide on a restart. */
export function isLivenessProbe(request: IncomingMessage): boolean {
  const [path = ''] = (request.url ?? '').split('?', 1)
  if (path === '/health') return queryOf(request).get('serializable') === 'true'
  return path === '/livez' || path.startsWith('/livez/')
}

/** Returns '' if the member is healthy. */
async function unhealthyReason(
  port: HealthPort,
  { serializable, excludedAlarms }: { serializable: boolean; excludedAlarms: ReadonlySet<string> },
): Promise<string> {
  for (const { alarm } of port.alarms()) {
    const name = AlarmTypeName[alarm] ?? 'UNKNOWN'
    if (!excludedAlarms.has(name)) return `ALARM ${name}`
  }
  // The serializable form is a liveness probe, and a restart would end none of these conditions.
  if (!serializable) {
    if (port.isUnfit()) return 'STATE DAMAGED'
    if (port.isReadOnly()) return 'DISK NOT WRITABLE'
    if (!port.hasLeader()) return 'RAFT NO LEADER'
  }
  const failed = await getReadError(() => (serializable ? port.serializableRead() : port.linearizableRead()))
  if (failed !== undefined) return `RANGE ERROR:${failed}`
  // Nor must it restart a member that is starting or stopping.
  return serializable || port.servesClients() ? '' : 'NOT SERVING CLIENTS'
}

/** Resolves to a failure message, or to undefined on success. */
type HealthCheck = (port: HealthPort) => Promise<string | undefined>

const serializableRead: HealthCheck = (port) => getReadError(() => port.serializableRead())

const checksByProbe: Readonly<Record<'livez' | 'readyz', ReadonlyMap<string, HealthCheck>>> = {
  livez: new Map([['serializable_read', serializableRead]]),
  readyz: new Map<string, HealthCheck>([
    ['data_corruption', async (port) => describeCorruption(port)],
    ['serializable_read', serializableRead],
    ['linearizable_read', (port) => getReadError(() => port.linearizableRead())],
    [writableCheck, async (port) => (port.isReadOnly() ? errorTable.DiskFailed.text : undefined)],
    [servingCheck, async (port) => (port.servesClients() ? undefined : 'the client port is not serving')],
    [keepingUpCheck, async (port) => port.unreadyReason?.()],
    ['non_learner', async (port) => (port.isLearner() ? 'not supported for learner' : undefined)],
  ]),
}

function describeCorruption(port: HealthPort): string | undefined {
  if (port.alarms().some(({ alarm }) => alarm === AlarmType.CORRUPT)) return 'alarm activated: CORRUPT'
  return port.isUnfit() ? errorTable.StateDamaged.text : undefined
}

/**
 * Serves `GET /livez`, `/readyz` and single checks such as `/readyz/non_learner`. `?verbose` lists the checks, and
 * `?exclude=` skips one.
 */
export async function serveProbe(
  port: HealthPort,
  probe: 'livez' | 'readyz',
  checkName: string | undefined,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const query = queryOf(request)
  const excluded = new Set(query.getAll('exclude'))
  if (!port.isReadOnly()) excluded.add(writableCheck)
  if (port.servesClients()) excluded.add(servingCheck)
  if (port.unreadyReason?.() === undefined) excluded.add(keepingUpCheck)
  const checks = [...checksByProbe[probe]].filter(([name]) =>
    checkName === undefined ? !excluded.has(name) : name === checkName,
  )
  if (checkName !== undefined && checks.length === 0) return sendNotFound(response)
  const results = await Promise.all(checks.map(async ([name, check]) => ({ name, failed: await check(port) })))
  for (const { name, failed } of results) port.onCheck?.(probe, name, failed === undefined)
  const lines = results.map(({ name, failed }) =>
    failed === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failed}\n`,
  )
  if (results.some(({ failed }) => failed !== undefined)) sendText(response, 503, `${lines.join('')}\n`)
  else sendText(response, 200, `${query.has('verbose') ? lines.join('') : ''}ok\n`)
}

async function getReadError(read: () => Promise<void>): Promise<string | undefined> {
  try {
    await read()
    return undefined
  } catch (error) {
    if (error instanceof RequestError) return error.message
    throw error
  }
}

function queryOf(request: IncomingMessage): URLSearchParams {
  const url = request.url ?? '/'
  const mark = url.indexOf('?')
  return new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1))
}
