/** The page's entry point. It loads the session, then shows the login form or the screens. */
import { render } from 'preact'
import { Frame } from './frame/frame.tsx'
import { Login } from './frame/login.tsx'
import { RemovedMember } from './frame/removed.tsx'
import { restoreTheme } from './frame/theme.ts'
import { removalStore } from './server/cluster.ts'
import { startHeartbeat } from './server/heartbeat.ts'
import { loadSession, mustLogIn, session, sessionStore } from './server/requests.ts'
import { Overlays } from './ui/dialog.tsx'
import { Failure } from './ui/parts.tsx'
import { useStore } from './ui/store.ts'

function Content() {
  useStore(sessionStore)
  const removal = useStore(removalStore)
  if (removal?.memberId === session().memberId) return <RemovedMember others={removal.others} />
  return mustLogIn(session()) ? <Login /> : <Frame />
}

function App() {
  useStore(sessionStore)
  return (
    <>
      <Content />
      {/* A draft waits here until its user has logged in again. */}
      <div hidden={mustLogIn(session())}>
        <Overlays />
      </div>
    </>
  )
}

restoreTheme()
startHeartbeat()
loadSession().then(
  () => render(<App />, document.body),
  (error: Error) => render(<Failure error={error} />, document.body),
)
