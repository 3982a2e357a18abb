/** Decides whether anybody could administer the cluster with authentication enabled. */
import type { Logins } from '../../messages.ts'

/** Returns the best way in which a user with the root role can log in, or undefined if there is none. */
export function findRootLogin({ users, acceptsCertificates }: Logins): 'password' | 'certificate' | undefined {
  const admins = users.filter(({ isAdmin }) => isAdmin)
  if (admins.some(({ hasPassword }) => hasPassword)) return 'password'
  return admins.length > 0 && acceptsCertificates ? 'certificate' : undefined
}

/** Returns why authentication must not be enabled, with the remedy. */
export function checkEnabling(logins: Logins): string | undefined {
  const root = logins.users.find(({ name }) => name === 'root')
  if (root === undefined)
    return 'There is no user named root. Add that user with a password, and grant it the role root.'
  if (!root.isAdmin) return 'The user root does not have the role root. Grant it that role first.'
  if (findRootLogin(logins) !== undefined) return undefined
  return (
    'Nobody could log in as an administrator: root has no password, and this member does not identify users by ' +
    'certificate (--client-cert-auth). Delete the user root, add it with a password, and grant it the role root.'
  )
}
