/** Dialogs that enable and disable authentication. The console never leaves a cluster without an administrator. */
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import type { Logins } from '../../messages.ts'
import { checkEnabling, findRootLogin } from '../formats/root-login.ts'
import { writeAndConfirm } from '../server/admin-write.ts'
import { loadSession, session } from '../server/requests.ts'
import { loadLogins } from '../server/users.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Notice } from '../ui/parts.tsx'
import { PreviewDialog, type PreviewView } from '../ui/preview-dialog.tsx'

/** @throws Error if no administrator could log in once this user is deleted or loses the root role */
export async function keepRootLogin(name: string): Promise<void> {
  // The cluster itself protects the user root.
  if (!session().authEnabled || name === 'root') return
  const logins = await loadLogins()
  if (findRootLogin({ ...logins, users: logins.users.filter((user) => user.name !== name) }) !== undefined) return
  throw new Error(
    `${escapeName(name)} is the only administrator who can log in. First grant the role root to another user who has a password.`,
  )
}

async function switchAuthentication(verb: 'enable' | 'disable'): Promise<string> {
  const isDone = () => loadSession().then(() => session().authEnabled === (verb === 'enable'))
  await writeAndConfirm(`auth/${verb}`, {}, isDone)
  await loadSession()
  return `Authentication is ${verb}d.`
}

function previewEnabling(logins: Logins): PreviewView {
  const problem = checkEnabling(logins)
  const work = async () => {
    const current = await loadLogins()
    if (checkEnabling(current) !== undefined || findRootLogin(current) !== findRootLogin(logins))
      throw new Error('Authentication was not enabled, because the users have changed meanwhile.')
    return switchAuthentication('enable')
  }
  if (problem !== undefined) return { body: <Notice tone="bad">{problem}</Notice>, action: undefined, work }
  const body = (
    <>
      <p>Unauthenticated clients will be rejected.</p>
      {findRootLogin(logins) === 'certificate' && (
        <Notice tone="warn">
          No administrator has a password. Make sure that you have a client certificate with the common name root. To
          use this console afterwards, you need a user with a password.
        </Notice>
      )}
    </>
  )
  return { body, action: 'Enable', confirm: 'enable', work }
}

export function EnableAuthentication() {
  return (
    <PreviewDialog title="Enable authentication" load={loadLogins}>
      {previewEnabling}
    </PreviewDialog>
  )
}

export function DisableAuthentication() {
  return (
    <FormDialog
      title="Disable authentication"
      action="Disable"
      confirm="disable"
      recheck="inWork"
      work={() => switchAuthentication('disable')}
    >
      <p>Anybody who can connect to the cluster can then read and change everything.</p>
    </FormDialog>
  )
}
