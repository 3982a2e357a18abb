/**
 * Formats the parts of an audit line. Each part is a list of JSON members with a leading comma.
 *
 * Only the fields that this file and `request-keys.ts` name are ever read from a message. A new field or method
 * therefore cannot leak a value, a password or a token into the log.
 */
import { hexId, keyToBytes } from '../../base/bytes.ts'
import { PermissionType } from '../../generated/authpb/auth.ts'
import { AlarmAction, AlarmType, DowngradeAction } from '../../generated/etcdserverpb/maintenance.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import { describeClient } from '../../resources/clients.ts'
import { Code, codeNames, errorTable } from '../../rules/errors.ts'
import type { CallOutcome, CallRecord } from '../api/calls/call-record.ts'
import { formatKeyAccess, quoteText } from './json-text.ts'
import { keysOf } from './request-keys.ts'

export type AuditedOutcome = Pick<CallOutcome, 'code' | 'statusText' | 'response'>

/** Other messages may quote a part of the request. */
const fixedErrorTexts: ReadonlySet<string> = new Set(Object.values(errorTable).map(({ text }) => text))
const textsWithDetail = Object.values(errorTable).flatMap((row) => ('hasDetail' in row ? [row.text] : []))

function fixedPartOf(statusText: string): string | undefined {
  return fixedErrorTexts.has(statusText) ? statusText : textsWithDetail.find((text) => statusText.startsWith(text))
}

/** The part that is the same for all calls of a client on one connection. */
export function formatCaller(record: CallRecord): string {
  const { id, certificateName, userAgent } = describeClient(record.client, record)
  const remote = record.peer?.includes(':') === true ? record.peer : ''
  return members({ client: id, remote, certificate: certificateName, user_agent: userAgent })
}

export function formatKeys(request: unknown, response: unknown, keysMax: number): string {
  const keys = keysOf(request, response)
  if (keys.length === 0) return ''
  const count = Math.min(keys.length, keysMax)
  let text = ',"keys":['
  for (let i = 0; i < count; i++) text += `${i === 0 ? '' : ','}${formatKeyAccess(keys[i] as (typeof keys)[number])}`
  return count < keys.length ? `${text}],"omitted_keys":${keys.length - count}` : `${text}]`
}

interface ResponseFields {
  readonly header?: { readonly revision?: number }
  readonly succeeded?: boolean
  readonly deleted?: number
  readonly id?: bigint
  readonly member?: { readonly id?: bigint }
}

export function formatResult({ code, statusText, response }: AuditedOutcome): string {
  if (code !== Code.OK) return `,"result":"${codeNames[code]}"${members({ error: fixedPartOf(statusText) })}`
  const { header, succeeded, deleted } = (response ?? {}) as ResponseFields
  let text = header?.revision === undefined ? '' : `,"revision":${header.revision}`
  if (succeeded !== undefined) text += `,"succeeded":${succeeded}`
  if (deleted !== undefined) text += `,"deleted":${deleted}`
  return `${text},"result":"OK"`
}

const traceparentPattern = /^[\da-f]{2}-([\da-f]{32})-/

/** A call that this member does not trace may still belong to its client's trace. */
export function formatTrace(record: CallRecord): string {
  const traceparent = record.span?.traceparent ?? record.metadata('traceparent')
  const id = traceparent === undefined ? undefined : traceparentPattern.exec(traceparent)?.[1]
  return id === undefined ? '' : `,"trace_id":"${id}"`
}

interface RequestFields {
  readonly name?: string
  readonly user?: string
  readonly role?: string
  readonly client?: string
  readonly id?: bigint
  readonly memberId?: bigint | string
  readonly targetId?: bigint
  readonly peerUrls?: readonly string[]
  readonly endpoints?: readonly string[]
  readonly perm?: { readonly permType: number }
  readonly action?: number
  readonly alarm?: number
  readonly version?: string
  readonly revision?: number
  readonly blockSeconds?: number
  readonly keepBlock?: boolean
  readonly limits?: QuotaLimits
}

/** Formats what a request acts on, apart from keys: a lease, a user, a role, a member, a client or a quota. */
export function formatTarget(path: string, request: unknown, response: unknown): string {
  if (request === undefined || (path.startsWith('/etcdserverpb.KV/') && !path.endsWith('/Compact'))) return ''
  const target = members(targetOf(path, request as RequestFields, (response ?? {}) as ResponseFields))
  return target === '' ? '' : `,"target":{${target.slice(1)}}`
}

function targetOf(path: string, request: RequestFields, response: ResponseFields): Members {
  const { name, user, role, id, action } = request
  if (path.startsWith('/etcdserverpb.Lease/')) return { lease: formatId(response.id ?? id) }
  if (path.startsWith('/v3')) return { name: name === undefined ? undefined : keyToBytes(name).toString() }
  const isAboutRole = path.startsWith('/etcdserverpb.Auth/Role')
  const isAboutRegion = path.startsWith('/keelson.admin.Regions/')
  const member = response.member?.id ?? id ?? request.targetId ?? request.memberId
  return {
    user: isAboutRole || isAboutRegion ? undefined : (user ?? name),
    role: isAboutRole ? (role ?? name) : role,
    region: isAboutRegion ? name : undefined,
    permission: nameOf(PermissionType, request.perm?.permType),
    member: typeof member === 'string' ? member : formatId(member),
    urls: (request.peerUrls ?? request.endpoints)?.map((url) => url.replace(/(^|\/\/)[^/]*@/, '$1')).join(),
    action: nameOf(request.alarm === undefined ? DowngradeAction : AlarmAction, action),
    alarm: nameOf(AlarmType, request.alarm),
    version: request.version,
    revision: request.revision || undefined,
    client: request.client,
    block_seconds: request.keepBlock ? undefined : request.blockSeconds,
    // A limit that the request omits is decoded as 0, which means no limit.
    limit_bytes: request.limits?.bytes || undefined,
    limit_keys: request.limits?.keys || undefined,
    limit_write_bytes_per_second: request.limits?.writeBytesPerSecond || undefined,
  }
}

export function formatId(id: bigint | undefined): string | undefined {
  return id === undefined || id === 0n ? undefined : hexId(BigInt.asUintN(64, id))
}

function nameOf(enumeration: Readonly<Record<string, number>>, value: number | undefined): string | undefined {
  return value === undefined ? undefined : Object.keys(enumeration).find((name) => enumeration[name] === value)
}

type Members = Readonly<Record<string, string | number | undefined>>

/** Omits empty and undefined values. */
export function members(values: Members): string {
  let text = ''
  for (const name in values) {
    const value = values[name]
    if (value !== undefined && value !== '')
      text += `,"${name}":${typeof value === 'string' ? quoteText(value) : value}`
  }
  return text
}
