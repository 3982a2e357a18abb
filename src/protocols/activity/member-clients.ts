/** One member's part of each method of the Clients service. The member that received the call merges the parts. */

import {
  Author,
  AuthorKind,
  type AuthorsRequest,
  AuthorsResponse,
  type ClientDisconnectRequest,
  ClientDisconnectResponse,
  type ClientListRequest,
  type ClientListResponse,
} from '../../generated/keelson/clients.ts'
import { RequestError } from '../../rules/errors.ts'
import type { ClientSocket } from '../api/calls/call-record.ts'
import type { RecentAuthors } from '../api/calls/recent-authors.ts'
import type { ClientTable } from './client-table.ts'

export class MemberClients {
  readonly #table: ClientTable
  readonly #authors: RecentAuthors

  constructor(table: ClientTable, authors: RecentAuthors) {
    this.#table = table
    this.#authors = authors
  }

  clientList({ limit }: ClientListRequest): ClientListResponse {
    return this.#table.list(limit)
  }

  /** @param ownSocket the connection that must stay open for the response */
  clientDisconnect(
    { client, blockSeconds, keepBlock }: ClientDisconnectRequest,
    ownSocket?: ClientSocket,
  ): ClientDisconnectResponse {
    if (!keepBlock && !this.#table.block(client, blockSeconds)) throw new RequestError('TooManyBlockedClients')
    return ClientDisconnectResponse.create({ connections: this.#table.disconnect(client, ownSocket) })
  }

  /** Returns only the authors that this member knows. */
  authors({ revisions }: AuthorsRequest): AuthorsResponse {
    const authors = revisions.flatMap((revision) => {
      const author = this.#authors.find(revision)
      if (author === undefined) return []
      if (author === 'leaseExpiry') return [Author.create({ revision, kind: AuthorKind.LEASE_EXPIRY })]
      const { id: client, certificateName, address, userAgent } = author
      return [Author.create({ revision, kind: AuthorKind.CLIENT, client, certificateName, address, userAgent })]
    })
    return AuthorsResponse.create({ authors })
  }
}
