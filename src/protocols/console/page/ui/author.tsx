/** The authors of revisions, which only administrators may see. */
import { encodeText, escapeName } from '../../../../operations/key-files/bytes.ts'
import type { Int64 } from '../../messages.ts'
import { describeError } from '../formats/errors.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { type Authors, loadAuthors, type MissingMember } from '../server/clients.ts'
import { session } from '../server/requests.ts'
import { type Load, useLoad } from './load.tsx'

export function ClientLink({ id }: { id: string }) {
  return (
    <a class="client" href={buildPageUrl('clients', encodeText(id))}>
      {escapeName(id)}
    </a>
  )
}

/** In a table, long text such as a browser's user agent is cut to two lines, and the tooltip has all of it. */
export function ClientDetail({ text }: { text: string }) {
  return (
    <small class="client-detail" title={escapeName(text)}>
      {escapeName(text)}
    </small>
  )
}

export function listMissing(members: readonly MissingMember[]): string {
  return members.map(({ name }) => escapeName(name ?? 'a member that has not started')).join(', ')
}

/** Authors load after their revisions, so that a member that does not respond delays only the authors. */
export function useAuthors(revisions: readonly Int64[]): Load<Authors> {
  const asked = session().admin ? revisions : []
  return useLoad((signal) => loadAuthors(asked, signal), asked)
}

/** @param brief omits the link and the details, for use inside another link */
export function AuthorOf({ revision, load, brief = false }: { revision: Int64; load: Load<Authors>; brief?: boolean }) {
  if (load.error) return <span class="muted">unavailable: {escapeName(describeError(load.error.message))}</span>
  const { authors = [], missing_members: missing = [] } = load.value ?? {}
  const author = authors.find((each) => each.revision === revision)
  if (author === undefined) return <span class="muted">…</span>
  if (author.kind === 'LEASE_EXPIRY') return <>lease expiry</>
  if (author.client === undefined) {
    const text = missing.length === 0 ? 'no longer known' : `unknown: no report from ${listMissing(missing)}`
    return <span class="muted">{text}</span>
  }
  if (brief) return <>{escapeName(author.client)}</>
  const { address, certificate_name: certificate, user_agent: agent, member } = author
  const origin = [address && `from ${address}`, member && `via ${member}`].filter(Boolean).join(' ')
  const details = [origin, certificate && `certificate ${certificate}`, agent].filter(Boolean).join(', ')
  return (
    <>
      <ClientLink id={author.client} /> <ClientDetail text={details} />
    </>
  )
}
