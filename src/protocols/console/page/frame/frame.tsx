/** The menu and the screen selected by the URL. */
import { CircleHelp, Compass, SunMoon } from 'lucide-preact'
import { useErrorBoundary, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { escapeBytes, escapeName } from '../../../../operations/key-files/bytes.ts'
import { takeEnd } from '../formats/cut.ts'
import { parsePageUrl } from '../formats/page-url.ts'
import { session } from '../server/requests.ts'
import { loadStartSelection } from '../server/start-selection.ts'
import { claimAddress } from '../server/user-change.ts'
import { closeDialogOnNavigation } from '../ui/dialog.tsx'
import { reloadData, useLoad } from '../ui/load.tsx'
import { Badge, Button, Empty, Failure } from '../ui/parts.tsx'
import { StalenessNotice } from '../ui/staleness.tsx'
import { Store, useStore } from '../ui/store.ts'
import { onShortcut, showHelp } from './keyboard.tsx'
import { Logout } from './login.tsx'
import { screenStartUrl, screens, startSelectionStore } from './screens.ts'
import { toggleTheme } from './theme.ts'

const navigations = new Store(0)
addEventListener('hashchange', () => {
  closeDialogOnNavigation()
  claimAddress()
  navigations.set(navigations.value + 1)
  reloadData()
})
addEventListener('keydown', onShortcut)

function Sidebar({ current }: { current: string }) {
  const { memberName, user, readOnly, authEnabled } = session()
  useStore(startSelectionStore)
  return (
    <aside class="sidebar">
      <div>
        <p class="brand">
          <img src="icon.svg" alt="" width={28} height={28} /> Keelson
        </p>
        <nav class="screens" aria-label="Screens">
          {screens.map(({ name, title, Icon }) => (
            <a key={name} href={screenStartUrl(name)} aria-current={name === current && 'page'}>
              <Icon />
              {title}
            </a>
          ))}
        </nav>
        <footer>
          <p class="muted">
            {user ? `${escapeName(user)} on` : 'Member'} {escapeName(memberName)}{' '}
            {readOnly && <Badge tone="warn">read-only</Badge>}
          </p>
          <Button kind="quiet" icon={SunMoon} label="Dark or light" onClick={toggleTheme} />
          <Button kind="quiet" icon={CircleHelp} label="Help" onClick={showHelp} />
          {authEnabled && <Logout />}
        </footer>
      </div>
    </aside>
  )
}

/** Loads the user's starting prefix, and opens it unless the URL names a screen. Returns the error if loading fails. */
function useHome(): Error | undefined {
  const { value: home, error } = useLoad(loadStartSelection, session().admin)
  useLayoutEffect(() => {
    startSelectionStore.set(home)
    if (home !== undefined && /^#?\/?$/.test(location.hash)) location.replace(screenStartUrl('keys'))
  }, [home?.key, home?.prefix])
  return error
}

export function Frame() {
  const homeError = useHome()
  const address = useMemo(() => parsePageUrl(location.hash), [useStore(navigations)])
  const screen = screens.find(({ name }) => name === address.screen)
  const main = useRef<HTMLElement>(null)
  const [error, clearError] = useErrorBoundary()
  useLayoutEffect(() => {
    if (error) clearError()
    document.title = [escapeBytes(takeEnd(address.path, 80)), screen?.title, 'Keelson'].filter(Boolean).join(' · ')
  }, [address])
  // Move focus to the new screen for keyboard and screen reader users, unless the screen has already set it.
  useLayoutEffect(() => {
    scrollTo(0, 0)
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true })
  }, [screen])
  return (
    <div class="frame">
      <Sidebar current={address.screen} />
      <main ref={main} class="stack" tabIndex={-1} aria-label={screen?.title}>
        <StalenessNotice />
        {address.screen === 'keys' && address.path === '' && <Failure error={homeError} />}
        {error ? <Failure error={error} /> : screen && <screen.Screen {...address} />}
        {!screen && <Empty icon={Compass}>There is no screen “{address.screen}”. Choose one from the menu.</Empty>}
      </main>
    </div>
  )
}
