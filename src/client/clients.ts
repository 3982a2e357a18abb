/** Shows who uses a Keelson cluster. Every call requires the root role, and covers all members. etcd does not have this API. */

import {
  type Author,
  AuthorKind,
  type AuthorsResponse,
  type ClientDisconnectResponse,
  type ClientInfo,
  type ClientListResponse,
  ClientsService,
  type MissingMember,
} from '../generated/keelson/clients.ts'
import { checkArgument, checkOptions, must, type Rule } from './arguments.ts'
import { type CallOptions, callRules } from './options.ts'
import type { Transport } from './transport.ts'

export {
  type Author,
  AuthorKind,
  type AuthorsResponse,
  type ClientDisconnectResponse,
  type ClientInfo,
  type ClientListResponse,
  type MissingMember,
}

const count: Rule = {
  expected: 'an integer from 0 to 4294967295',
  accepts: (value) => typeof value === 'number' && value >>> 0 === value,
}
const revisionList: Rule = {
  expected: 'a list of integers',
  accepts: (value) => Array.isArray(value) && value.every(Number.isSafeInteger),
}

/** Lists and disconnects the clients of a Keelson cluster. Every call requires the root role. etcd does not have this API. */
export class Clients {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  /** Lists the clients, the heaviest first. `limit` defaults to 100. */
  async list(options: CallOptions & { readonly limit?: number } = {}): Promise<ClientListResponse> {
    const { limit = 0, ...call } = checkOptions('clients.list', options, { ...callRules, limit: count })
    return this.#transport.call(ClientsService.methods.clientList, { limit }, call)
  }

  /**
   * Closes a client's connections, and rejects its requests for `blockSeconds`. Without that option, an earlier block is
   * lifted.
   * @param client an id from `list`, such as `user:alice`
   */
  async disconnect(
    client: string,
    options: CallOptions & { readonly blockSeconds?: number } = {},
  ): Promise<ClientDisconnectResponse> {
    checkArgument('the client of clients.disconnect', client, must.string)
    const rules = { ...callRules, blockSeconds: count }
    const { blockSeconds = 0, ...call } = checkOptions('clients.disconnect', options, rules)
    return this.#transport.call(ClientsService.methods.clientDisconnect, { client, blockSeconds }, call)
  }

  /** Returns the author of each revision, in the same order. At most 1,000 revisions. */
  async authors(revisions: readonly number[], options: CallOptions = {}): Promise<AuthorsResponse> {
    checkArgument('the revisions of clients.authors', revisions, revisionList)
    checkOptions('clients.authors', options, callRules)
    return this.#transport.call(ClientsService.methods.authors, { revisions }, options)
  }
}
