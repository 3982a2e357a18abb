/**
 * Defines what a client is: the authenticated user, otherwise the common name of the certificate, otherwise the remote
 * address. Every queue and limit that distinguishes between clients uses this definition.
 */

/** A client, as seen on one of its connections. */
export interface Client {
  /** Equal on all connections of the client: `user:NAME`, `cert:NAME`, `address:IP`, or `local`. */
  readonly id: string
  /** Distinguishes the client's connections, which take turns. */
  readonly connection: object
  /** True if the call has a token that this member does not know, perhaps because it has not applied the login yet. */
  readonly isProvisional?: boolean
}

/** The properties of a call that identify its client. */
export interface CallOrigin {
  /** The subject CN of the caller's verified certificate, if it presented one. */
  readonly commonName: string | undefined
  /** The caller's address and port, such as `10.0.0.7:51234`, if known. */
  readonly peer?: string | undefined
  /** Identifies the connection that carries the call. If undefined, the call counts as its own connection. */
  readonly connection?: object | undefined
  /** Set if the transport has identified the client already. */
  readonly client?: Client | undefined
  /** Returns the first value of a lowercase metadata key, or undefined. */
  metadata(name: string): string | undefined
}

/** The owner of the member's own work, such as compaction. All of that work together gets the share of one client. */
export const memberItself: Client = { id: 'member', connection: {} }

/** Returns the user whom a call authenticates, or undefined if it has no valid credentials. */
export type FindUser = (call: CallOrigin) => string | undefined

export const clientsTickMs = 100
/** The member counts as shared for this many ticks after two different clients were active. */
const sharedTicks = 30

export class Clients {
  /** Set by the member. Until then, and in a proxy, no call has a user. */
  findUser: FindUser = () => undefined
  /** The client of each connection's latest call, and the token that the call carried. */
  readonly #latest = new WeakMap<object, { readonly token: string | undefined; readonly client: Client }>()
  #lastActiveId: string | undefined
  #sharedTicksLeft = 0

  /** True if more than one client was active recently. A client that is alone is served for throughput. */
  get isShared(): boolean {
    return this.#sharedTicksLeft > 0
  }

  /** Returns the call's client, and records it as active. The result must not be used for authorization. */
  identify(call: CallOrigin): Client {
    if (call.client !== undefined) return call.client
    const connection = call.connection ?? call
    const token = readToken(call)
    const latest = this.#latest.get(connection)
    const client = latest !== undefined && latest.token === token ? latest.client : this.#resolve(call, token)
    this.noteActive(client)
    return client
  }

  /** Returns the client to name in the record of a finished call. By then, the member may know the call's token. */
  confirm(client: Client, call: CallOrigin): Client {
    return client.isProvisional === true ? this.#resolve(call, readToken(call)) : client
  }

  noteActive({ id }: Pick<Client, 'id'>): void {
    if (id === this.#lastActiveId) return
    if (this.#lastActiveId !== undefined) this.#sharedTicksLeft = sharedTicks
    this.#lastActiveId = id
  }

  /** Call every {@link clientsTickMs}. */
  tick(): void {
    if (this.#sharedTicksLeft > 0) this.#sharedTicksLeft--
  }

  #resolve(call: CallOrigin, token: string | undefined): Client {
    const user = this.findUser(call)
    const isProvisional = token !== undefined && user === undefined
    const client = { id: clientId(user, call), connection: call.connection ?? call, isProvisional }
    if (!isProvisional && call.connection !== undefined) this.#latest.set(call.connection, { token, client })
    return client
  }
}

function clientId(user: string | undefined, { commonName, peer }: CallOrigin): string {
  if (user !== undefined) return `user:${user}`
  if (commonName !== undefined && commonName !== '') return `cert:${commonName}`
  const address = addressOf(peer)
  return address === '' ? 'local' : `address:${address}`
}

function addressOf(peer = ''): string {
  return peer.slice(0, Math.max(0, peer.lastIndexOf(':')))
}

export function isClientId(text: string): boolean {
  return text === 'local' || /^(?:user|cert|address):./s.test(text)
}

/** Returns the user name in a client id, or undefined if the client is not a user. */
export function userOf(id: string): string | undefined {
  return id.startsWith('user:') ? id.slice('user:'.length) : undefined
}

/** What operators see of a client on one connection. Unknown fields are empty. */
export interface ClientDetails {
  readonly id: string
  readonly certificateName: string
  /** Without the port. */
  readonly address: string
  readonly userAgent: string
}

const userAgentBytesMax = 200

export function describeClient({ id }: Client, call: CallOrigin): ClientDetails {
  const userAgent = Buffer.from(call.metadata('user-agent') ?? '', 'latin1').toString('utf8', 0, userAgentBytesMax)
  return { id, certificateName: call.commonName ?? '', address: addressOf(call.peer), userAgent }
}

const bearer = 'Bearer '

/** Returns the authentication token that a call carries, if any. */
export function readToken(call: Pick<CallOrigin, 'metadata'>): string | undefined {
  const token = call.metadata('token') ?? call.metadata('authorization')
  return token?.startsWith(bearer) ? token.slice(bearer.length) : token
}
