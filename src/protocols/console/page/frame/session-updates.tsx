/** Follows the changes that others make to the session: authentication is switched, or the user loses a role. */
import { routes, type Session } from '../../messages.ts'
import { loadSession, session } from '../server/requests.ts'
import { useLoad } from '../ui/load.tsx'

const pollMs = 2000

async function reloadChangedSession(signal: AbortSignal): Promise<void> {
  if (document.hidden) return
  const response = await fetch(`${routes.session}?peek`, { signal })
  if (!response.ok) return
  const current: Session = await response.json()
  if (JSON.stringify(current) !== JSON.stringify(session())) await loadSession()
}

/** Shows nothing. If the member does not respond, the screens report that. */
export function SessionUpdates() {
  useLoad(reloadChangedSession, '', pollMs)
  return null
}
