import { LogOut } from 'lucide-preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { routes } from '../../messages.ts'
import { describeLoginError } from '../formats/remedies.ts'
import { call, session, setSession } from '../server/requests.ts'
import { clearPage } from '../server/user-change.ts'
import { Field, useSubmit } from '../ui/form.tsx'
import { Failure } from '../ui/parts.tsx'

/** The login form opens on top of any other dialog, so a draft survives if the session expires during an edit. */
export function Login() {
  const dialog = useRef<HTMLDialogElement>(null)
  const show = () => dialog.current?.showModal()
  useLayoutEffect(() => {
    show()
    document.title = 'Keelson'
  }, [])
  const { busy, error, onSubmit } = useSubmit(async (fields) => {
    setSession(await call(routes.login, { name: fields('name'), password: fields('password') }))
  })
  return (
    <dialog ref={dialog} class="login" aria-label="Log in" onClose={show}>
      <form class="stack" onSubmit={onSubmit}>
        <h1 class="brand">
          <img src="icon.svg" alt="" width={32} height={32} /> Keelson
        </h1>
        <p class="muted">Log in to {escapeName(session().memberName)} as a user of the cluster.</p>
        <Field label="User" name="name" autocomplete="username" required />
        <Field label="Password" name="password" type="password" autocomplete="current-password" />
        <Failure error={error && new Error(describeLoginError(error.message))} />
        <button type="submit" class="button primary" disabled={busy}>
          Log in
        </button>
      </form>
    </dialog>
  )
}

/** The error stays until the next attempt, so it describes the logout, and not the member, which may recover. */
const logoutFailure = 'The logout was not confirmed, so you may still be logged in. Try again.'

export function Logout() {
  const { error, onSubmit } = useSubmit(() => call(routes.logout).then(clearPage))
  return (
    <form onSubmit={onSubmit}>
      <button type="submit" class="button quiet">
        <LogOut /> Log out
      </button>
      <Failure error={error && new Error(logoutFailure, { cause: error })} />
    </form>
  )
}
