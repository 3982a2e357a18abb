/**
 * Asks the member every two seconds whether it is still there. The response says whether the screens are current, keeps slow
 * requests alive, and carries the changes that others make to the session: authentication is switched, or the user loses a role.
 */
import { type Heartbeat, heartbeatMs } from '../../messages.ts'
import { Store } from '../ui/store.ts'
import { fetchHeartbeat, loadSession, openRequests, sessionStore } from './requests.ts'

/** Why the screens may be outdated. */
export interface Staleness {
  readonly reason: NonNullable<Heartbeat['outage']> | 'silent'
  /** When the member last responded, on the browser's clock. */
  readonly heardMs: number | undefined
}

/** Undefined while the member responds and follows a leader. */
export const stalenessStore = new Store<Staleness | undefined>(undefined)
/** Changes with every change to users and roles. */
export const authRevisionStore = new Store<number | undefined>(undefined)

let heardMs: number | undefined
let sentBeats = 0
let newestSettledBeat = 0

function setStaleness(reason: Staleness['reason'] | undefined): void {
  if (reason !== 'silent') heardMs = Date.now()
  if (reason !== stalenessStore.value?.reason) stalenessStore.set(reason && { reason, heardMs })
}

/** Heartbeats overlap, so that one broken connection does not silence the member. Only the newest result counts. */
async function beat(): Promise<void> {
  const number = ++sentBeats
  try {
    const { pending = [], outage, authRevision, ...session } = await fetchHeartbeat()
    openRequests.confirm(pending)
    if (number < newestSettledBeat) return
    newestSettledBeat = number
    setStaleness(outage)
    if (authRevision !== authRevisionStore.value) authRevisionStore.set(authRevision)
    const known = sessionStore.value
    if (known !== undefined && JSON.stringify(session) !== JSON.stringify(known)) await loadSession()
  } catch {
    // The notice is the same for every cause, and the screens show their own errors.
    if (number < newestSettledBeat) return
    newestSettledBeat = number
    setStaleness('silent')
  }
}

export function startHeartbeat(): void {
  // `beat` reports failures in `stalenessStore`, and never rejects.
  void beat()
  setInterval(() => {
    openRequests.beat()
    if (!document.hidden || !openRequests.isEmpty) void beat()
  }, heartbeatMs)
}
