/**
 * Keeps what one user saw or typed from the next user of the browser tab.
 *
 * A change of user reloads the page, which also ends the running actions, and needs no help from any screen or dialog. Only the
 * tab's addresses outlast a reload. They contain keys and search patterns, so each history entry records its user.
 *
 * An expired login is no change of user: the page waits behind the login form until it knows who comes next.
 */
import { buildPageUrl, parsePageUrl } from '../formats/page-url.ts'

/** The user to whom the screens have been shown. The name is empty without authentication. */
let shownTo: string | undefined
let isClearing = false

/** True once the page is reloading for another user, which no draft may prevent. */
export function isPageClearing(): boolean {
  return isClearing
}

/** Keeps only the name of the screen. */
function clearAddress(): void {
  history.replaceState(null, '', buildPageUrl(parsePageUrl(location.hash).screen))
}

/** Call before an address is used. Clears it if it belongs to another user. Without authentication, nothing is private. */
export function claimAddress(): void {
  const owner: string | undefined = history.state?.user
  if (!shownTo || owner === shownTo) return
  if (owner !== undefined) clearAddress()
  history.replaceState({ user: shownTo }, '')
}

function reloadPage(): void {
  if (isClearing) return
  isClearing = true
  document.body.hidden = true
  location.reload()
}

/** Call after a logout. */
export function clearPage(): void {
  clearAddress()
  reloadPage()
}

/** Returns true if the page may be shown to this user. Otherwise the page is being cleared. */
export function admitUser(user: string): boolean {
  shownTo ??= user
  if (shownTo !== user) reloadPage()
  else claimAddress()
  return !isClearing
}
