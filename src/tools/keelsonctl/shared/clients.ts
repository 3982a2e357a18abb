/** Helpers for the commands that use the Clients service, which only Keelson members provide. */

import { type Author, AuthorKind, ClientsService, type MissingMember } from '../../../generated/keelson/clients.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { Code } from '../../../rules/errors.ts'
import { type Json, omitZeroValues } from './json.ts'
import type { Session } from './session.ts'

export function warnOfMissingMembers(session: Session, members: readonly MissingMember[], consequence: string): void {
  for (const { name, error } of members)
    session.printStderr(escapeForTerminal(`Warning: member ${name} did not respond, so ${consequence}: ${error}`))
}

/** Looks up the authors of revisions for as long as the user may see them. */
export class AuthorLookup {
  readonly #session: Session
  readonly #warnedAbout = new Set<bigint>()
  #isAvailable = true

  constructor(session: Session) {
    this.#session = session
  }

  /** Returns no authors if the user is not an administrator, or if the endpoint does not track authors. */
  async find(revisions: readonly number[]): Promise<readonly Author[]> {
    if (!this.#isAvailable || revisions.length === 0) return []
    try {
      const { authors, missingMembers } = await this.#session.call(ClientsService.methods.authors, { revisions })
      if (authors.some(({ kind }) => kind === AuthorKind.UNKNOWN)) {
        const unreported = missingMembers.filter(({ id }) => !this.#warnedAbout.has(id))
        warnOfMissingMembers(this.#session, unreported, 'the authors of its writes are unknown')
        for (const { id } of unreported) this.#warnedAbout.add(id)
      }
      return authors
    } catch (error) {
      const { code } = error as { readonly code?: unknown }
      if (code !== Code.PermissionDenied && code !== Code.Unimplemented) throw error
      this.#isAvailable = false
      return []
    }
  }
}

export function formatAuthor({ kind, client, address }: Author): string {
  if (kind === AuthorKind.LEASE_EXPIRY) return 'lease expired'
  if (kind !== AuthorKind.CLIENT) return 'author no longer known'
  return escapeForTerminal(
    address === '' || client === `address:${address}` ? `by ${client}` : `by ${client} from ${address}`,
  )
}

export function authorJson({ kind, client, certificateName, address, userAgent, member }: Author): Json {
  const kindName = kind === AuthorKind.CLIENT ? 'client' : kind === AuthorKind.LEASE_EXPIRY ? 'lease_expiry' : 'unknown'
  return omitZeroValues({
    kind: kindName,
    client,
    certificate_name: certificateName,
    address,
    user_agent: userAgent,
    member,
  })
}
