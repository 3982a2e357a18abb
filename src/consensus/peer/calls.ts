/** Sends and serves the calls of `call-table.ts`. The transport below sees only names and bytes, and the code above only messages. */
import { defined } from '../../base/assert.ts'
import type { CallCodec } from './call-messages.ts'
import { type Callers, type CallRow, type CallService, callTable } from './call-table.ts'
import type { PeerRpc } from './handlers.ts'
import { type CallOptions, PeerCallError } from './peer-client.ts'
import { type Signing, signCall, verifyCall } from './signed-call.ts'

type Table = typeof callTable
export type CallName = keyof Table
type CallsWith<Properties> = { [Name in CallName]: Table[Name] extends Properties ? Name : never }[CallName]

export type CallOf<Service extends CallService> = CallsWith<{ readonly service: Service }>
export type RelayedCall = CallsWith<{ readonly isRelayed: true }>
export type SignedCallName = CallsWith<{ readonly callers: 'signers' | 'signersOrCertified' }>
export type UnsignedCallName = Exclude<CallName, SignedCallName>

export type RequestOf<Name extends CallName> = ReturnType<Table[Name]['request']['decode']>
export type ResponseOf<Name extends CallName> = ReturnType<Table[Name]['response']['decode']>
/** A message as it may be sent. A protobuf message may omit fields. */
export type RequestInitOf<Name extends CallName> = Parameters<Table[Name]['request']['encode']>[0] | RequestOf<Name>
export type ResponseInitOf<Name extends CallName> = Parameters<Table[Name]['response']['encode']>[0] | ResponseOf<Name>

/** The table, in a form in which the compiler relates the codecs of a row to its name. */
const rows = callTable as {
  readonly [Name in CallName]: Pick<CallRow, 'callers' | 'isRelayed'> & {
    readonly isIdempotent: boolean | ((request: RequestInitOf<Name>) => boolean)
    readonly request: CallCodec<RequestOf<Name>, RequestInitOf<Name>>
    readonly response: CallCodec<ResponseOf<Name>, ResponseInitOf<Name>>
  }
}

export const callNames = Object.keys(callTable) as readonly CallName[]

export function isRelayed(name: CallName): name is RelayedCall {
  return rows[name].isRelayed === true
}

/** True if a call failed because the peer does not serve it: the peer's release is earlier than the row's `since`. */
export function isUnknownCall(error: unknown): boolean {
  return error instanceof PeerCallError && error.status === 404
}

/** Calls the other members of a cluster. */
export interface PeerCaller {
  /** Rejects with the member's `RequestError`, or with a `PeerCallError`. */
  call<Name extends UnsignedCallName>(
    to: bigint,
    name: Name,
    request: RequestInitOf<Name>,
    timeoutMs: number,
  ): Promise<ResponseOf<Name>>
}

/** `PeerClient`, whose addresses are URLs, or `PeerTransport`, which also takes member IDs. */
export interface CallChannel<Address> {
  call(to: Address, name: string, body: Buffer, options: CallOptions): Promise<Buffer>
}

interface SendOptions {
  readonly timeoutMs: number
  /** Keeps even an idempotent call off the pooled connections. */
  readonly usesNewConnection?: boolean
}

/** @throws RequestError if the remote handler threw one, PeerCallError if the call failed, and Error for a malformed response */
export function sendCall<Address, Name extends UnsignedCallName>(
  channel: CallChannel<Address>,
  to: Address,
  name: Name,
  request: RequestInitOf<Name>,
  options: SendOptions,
): Promise<ResponseOf<Name>> {
  return send(channel, to, name, request, options)
}

/** Like `sendCall`, for the calls that need a signature. */
export function sendSignedCall<Name extends SignedCallName>(
  channel: CallChannel<string>,
  url: string,
  name: Name,
  request: RequestInitOf<Name>,
  options: SendOptions & { readonly signing: Signing },
): Promise<ResponseOf<Name>> {
  return send(channel, url, name, request, options)
}

async function send<Address, Name extends CallName>(
  channel: CallChannel<Address>,
  to: Address,
  name: Name,
  request: RequestInitOf<Name>,
  { timeoutMs, usesNewConnection = false, signing }: SendOptions & { readonly signing?: Signing },
): Promise<ResponseOf<Name>> {
  const row = rows[name]
  const isIdempotent = typeof row.isIdempotent === 'boolean' ? row.isIdempotent : row.isIdempotent(request)
  const encoded = row.request.encode(request)
  const body = signing === undefined ? encoded : signCall(name, encoded, signing)
  const options = { timeoutMs, idempotent: isIdempotent && !usesNewConnection }
  return row.response.decode(await channel.call(to, name, body, options))
}

export interface CallSource {
  /** The calling member, or 0n for a process that is not a member. */
  readonly from: bigint
  /** Aborts when the caller disconnects. */
  readonly signal: AbortSignal
  /** True if the caller has shown a verified certificate, or proved that it knows the cluster secret. */
  readonly isProven: boolean
}

/** A thrown `RequestError` reaches the caller as a `RequestError`. */
export type CallHandler<Name extends CallName> = (
  request: RequestOf<Name>,
  source: CallSource,
) => ResponseInitOf<Name> | Promise<ResponseInitOf<Name>>

export type CallHandlers<Names extends CallName> = { readonly [Name in Names]: CallHandler<Name> }

/** What the transport serves, by the name of the call. */
export type CallRoutes<Names extends CallName> = { readonly [Name in Names]: PeerRpc }

export function serveCalls<Names extends UnsignedCallName>(handlers: CallHandlers<Names>): CallRoutes<Names> {
  return toRoutes(handlers, undefined)
}

/** Like `serveCalls`, for the calls that need a signature. */
export function serveSignedCalls<Names extends SignedCallName>(
  handlers: CallHandlers<Names>,
  signing: Signing,
): CallRoutes<Names> {
  return toRoutes(handlers, signing)
}

/** What the transport checks before a handler runs. A signature is part of the body, so `readRequest` checks it. */
const admissions: Readonly<Record<Callers, Omit<PeerRpc, 'handle'>>> = {
  members: { from: 'members' },
  joiners: { from: 'anyone', requiresClusterSecret: true },
  anyone: { from: 'anyone' },
  signers: { from: 'anyone' },
  signersOrCertified: { from: 'anyone' },
}

function toRoutes<Names extends CallName>(
  handlers: CallHandlers<Names>,
  signing: Signing | undefined,
): CallRoutes<Names> {
  const toRoute = <Name extends Names>(name: Name): PeerRpc => ({
    ...admissions[rows[name].callers],
    handle: async (from, body, signal, hasCertificate = false, hasProof = false) => {
      const request = readRequest(name, body, signing, hasCertificate)
      return rows[name].response.encode(
        await handlers[name](request, { from, signal, isProven: hasCertificate || hasProof }),
      )
    },
  })
  const names = Object.keys(handlers) as Names[]
  return Object.fromEntries(names.map((name) => [name, toRoute(name)])) as CallRoutes<Names>
}

/** @throws RequestError `NotAuthorized` if the call needs a signature, and lacks a valid one */
function readRequest<Name extends CallName>(
  name: Name,
  body: Buffer,
  signing: Signing | undefined,
  hasCertificate: boolean,
): RequestOf<Name> {
  const { callers, request } = rows[name]
  if (callers !== 'signers' && callers !== 'signersOrCertified') return request.decode(body)
  const { secret, wallMs } = defined(signing, 'signed calls are served with their signing options')
  const isExempt = callers === 'signersOrCertified' && hasCertificate
  return request.decode(verifyCall(name, body, { secret: isExempt ? undefined : secret, wallMs }))
}
