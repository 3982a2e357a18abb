/** Dialogs for changing users, roles and permissions. */
import { openEnd, prefixEnd } from '../../../../base/key-range.ts'
import { escapeName, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { writeAndConfirm, writeRepeatable } from '../server/admin-write.ts'
import { decodeBase64, etcdOnce, toKeyRange } from '../server/etcd.ts'
import { listPermissions, listRoles, listRolesOf, loadLogins, type Permission } from '../server/users.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues, Select } from '../ui/form.tsx'
import { KeyText } from '../ui/parts.tsx'
import { keepRootLogin } from './authentication.tsx'
import { SelectionText } from './selection.tsx'

const accesses = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' } as const

export function PermissionText({ permission }: { permission: Permission }) {
  const from = decodeBase64(permission.key)
  const end = decodeBase64(permission.range_end)
  const key = from === openEnd && end === openEnd ? '' : from
  return (
    <span>
      <b>{accesses[permission.permType ?? 'READ']}</b>{' '}
      {end === '' || end === prefixEnd(key) ? (
        <SelectionText selection={{ key, prefix: end !== '' }} />
      ) : (
        <>
          from <KeyText bytes={key} /> up to {end === openEnd ? 'the end' : <KeyText bytes={end} />}
        </>
      )}
    </span>
  )
}

async function hasUser(name: string): Promise<boolean> {
  return (await loadLogins()).users.some((user) => user.name === name)
}

async function hasRole(role: string): Promise<boolean> {
  return (await listRoles()).includes(role)
}

function PasswordFields({ required }: { required: boolean }) {
  return (
    <>
      <Field label="Password" name="password" type="password" autocomplete="new-password" required={required} />
      <Field label="Once more" name="again" type="password" autocomplete="new-password" required={required} />
    </>
  )
}

function passwordOf(fields: FormValues): string {
  if (fields('password') !== fields('again')) throw new Error('The two passwords differ. Type them again.')
  return fields('password')
}

export function AddUser() {
  const work = async (fields: FormValues) => {
    const name = fields('name')
    const password = passwordOf(fields)
    const request = { name, password, options: { no_password: password === '' } }
    await writeAndConfirm('auth/user/add', request, () => hasUser(name))
    return password === '' ? 'Added the user, without a password.' : 'Added the user.'
  }
  return (
    <FormDialog title="New user" action="Add" recheck="inWork" work={work}>
      <Field label="Name" name="name" required />
      <PasswordFields required={false} />
      <p class="muted">
        A user without a password can only authenticate with a client certificate, and cannot get a password later.
      </p>
    </FormDialog>
  )
}

export function ChangePassword({ name }: { name: string }) {
  const work = async (fields: FormValues) => {
    await writeRepeatable(etcdOnce('auth/user/changepw', { name, password: passwordOf(fields) }))
    return 'Changed the password.'
  }
  return (
    <FormDialog title={`New password for ${escapeName(name)}`} action="Change" recheck="inWork" work={work}>
      <PasswordFields required />
    </FormDialog>
  )
}

export function DeleteUser({ name }: { name: string }) {
  const work = async () => {
    await keepRootLogin(name)
    await writeAndConfirm('auth/user/delete', { name }, async () => !(await hasUser(name)))
    return 'Deleted the user.'
  }
  return (
    <FormDialog title="Delete the user" action="Delete" confirm={escapeName(name)} recheck="inWork" work={work}>
      <p>Clients that authenticate as this user lose access immediately.</p>
    </FormDialog>
  )
}

export function GrantRole({ user, roles }: { user: string; roles: readonly string[] }) {
  const work = async (fields: FormValues) => {
    const role = fields('role')
    await writeAndConfirm('auth/user/grant', { user, role }, async () => (await listRolesOf(user)).includes(role))
    return 'Granted the role.'
  }
  return (
    <FormDialog title={`Grant a role to ${escapeName(user)}`} action="Grant" recheck="inWork" work={work}>
      <Select label="Role" name="role" options={Object.fromEntries(roles.map((role) => [role, escapeName(role)]))} />
    </FormDialog>
  )
}

export function RevokeRole({ name, role }: { name: string; role: string }) {
  const work = async () => {
    if (role === 'root') await keepRootLogin(name)
    await writeAndConfirm('auth/user/revoke', { name, role }, async () => !(await listRolesOf(name)).includes(role))
    return 'Revoked the role.'
  }
  return (
    <FormDialog
      title={`Revoke a role from ${escapeName(name)}`}
      action="Revoke"
      confirm={escapeName(role)}
      recheck="inWork"
      work={work}
    />
  )
}

export function AddRole() {
  const work = async (fields: FormValues) => {
    const name = fields('name')
    await writeAndConfirm('auth/role/add', { name }, () => hasRole(name))
    return 'Added the role.'
  }
  return (
    <FormDialog title="New role" action="Add" recheck="inWork" work={work}>
      <Field label="Name" name="name" required />
    </FormDialog>
  )
}

export function DeleteRole({ role }: { role: string }) {
  const work = async () => {
    await writeAndConfirm('auth/role/delete', { role }, async () => !(await hasRole(role)))
    return 'Deleted the role.'
  }
  return (
    <FormDialog title="Delete the role" action="Delete" confirm={escapeName(role)} recheck="inWork" work={work}>
      <p>Every user who has this role loses its permissions.</p>
    </FormDialog>
  )
}

export function GrantPermission({ role }: { role: string }) {
  const work = async (fields: FormValues) => {
    const keys = toKeyRange({ key: parseEscaped(fields('key')), prefix: fields('prefix') !== '' })
    if (keys.key === '') throw new Error('Enter a key. For all keys, select “As a prefix”.')
    await writeRepeatable(etcdOnce('auth/role/grant', { name: role, perm: { permType: fields('access'), ...keys } }))
    return 'Granted the permission.'
  }
  return (
    <FormDialog title={`Grant a permission to ${escapeName(role)}`} action="Grant" recheck="inWork" work={work}>
      <Select label="Access" name="access" options={accesses} />
      <Field label="Key" name="key" placeholder="all keys" />
      <Checkbox name="prefix" initial>
        As a prefix
      </Checkbox>
    </FormDialog>
  )
}

export function RevokePermission({ role, permission }: { role: string; permission: Permission }) {
  const { key, range_end } = permission
  const isRevoked = async () =>
    !(await listPermissions(role)).some((held) => held.key === key && held.range_end === range_end)
  const work = () =>
    writeAndConfirm('auth/role/revoke', { role, key, range_end }, isRevoked).then(() => 'Revoked the permission.')
  return (
    <FormDialog title="Revoke the permission" action="Revoke" confirm={escapeName(role)} recheck="inWork" work={work}>
      <PermissionText permission={permission} />
    </FormDialog>
  )
}
