/** Dialogs for changing users, roles and permissions. */
import { useState } from 'preact/hooks'
import { openEnd, prefixEnd } from '../../../../base/key-range.ts'
import { escapeName, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { writeAndConfirm, writeRepeatable } from '../server/admin-write.ts'
import { decodeBase64, etcdOnce, toKeyRange } from '../server/etcd.ts'
import { isOutcomeUnknown } from '../server/outcome.ts'
import { listPermissions, listRoles, listRolesOf, loadLogins, type Permission } from '../server/users.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues, Select } from '../ui/form.tsx'
import { KeyText } from '../ui/parts.tsx'
import { CheckedDialog, type PreviewView } from '../ui/preview-dialog.tsx'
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

async function findUser(name: string, signal?: AbortSignal) {
  return (await loadLogins(signal)).users.find((user) => user.name === name)
}

async function hasRole(role: string, signal?: AbortSignal): Promise<boolean> {
  return (await listRoles(signal)).includes(role)
}

/** A role has at most one permission for each range of keys. */
async function findPermission(role: string, { key, range_end }: Permission, signal?: AbortSignal) {
  return (await listPermissions(role, signal)).find((held) => held.key === key && held.range_end === range_end)
}

function listNames(names: readonly string[]): string {
  return names.map(escapeName).join(', ') || 'none'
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
  const [wasUnconfirmed] = useState(() => new Set<string>())
  const work = async (fields: FormValues) => {
    const name = fields('name')
    const password = passwordOf(fields)
    const request = { name, password, options: { no_password: password === '' } }
    if (wasUnconfirmed.has(name) && (await findUser(name)) !== undefined) {
      throw new Error(
        `The user ${escapeName(name)} exists now. Your earlier attempt or another client has added it, so it may have another password. To be sure, use Change password.`,
      )
    }
    // The existence of the user would not confirm this write, because another client may have chosen the same name.
    await writeRepeatable(
      etcdOnce('auth/user/add', request).catch((error: unknown) => {
        if (isOutcomeUnknown(error)) wasUnconfirmed.add(name)
        throw error
      }),
    )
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
    await writeAndConfirm('auth/user/delete', { name }, async () => (await findUser(name)) === undefined)
    return 'Deleted the user.'
  }
  const load = async (signal: AbortSignal) => ({ user: await findUser(name, signal) })
  const preview = ({ user }: Awaited<ReturnType<typeof load>>): PreviewView => {
    if (user === undefined) return { body: <p>The user no longer exists.</p>, action: undefined, work }
    const body = (
      <>
        <p>Clients that authenticate as this user lose access immediately.</p>
        <p>Its roles: {listNames(user.roles ?? [])}</p>
      </>
    )
    return { body, action: 'Delete', confirm: escapeName(name), work }
  }
  return (
    <CheckedDialog title="Delete the user" subject="The user" load={load}>
      {preview}
    </CheckedDialog>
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
      <Select
        label="Role"
        name="role"
        prompt="Choose a role"
        options={Object.fromEntries(roles.map((role) => [role, escapeName(role)]))}
      />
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
    // A role that has permissions is another client's.
    const isNew = async () => (await hasRole(name)) && (await listPermissions(name)).length === 0
    await writeAndConfirm('auth/role/add', { name }, isNew)
    return 'Added the role.'
  }
  return (
    <FormDialog title="New role" action="Add" recheck="inWork" work={work}>
      <Field label="Name" name="name" required />
    </FormDialog>
  )
}

/** `use` is what the deletion of the role takes away, or undefined if there is no such role. */
async function loadRoleUse(role: string, signal: AbortSignal) {
  if (!(await hasRole(role, signal))) return { use: undefined }
  const users = (await loadLogins(signal)).users.filter(({ roles }) => roles?.includes(role)).map(({ name }) => name)
  return { use: { users, permissions: await listPermissions(role, signal) } }
}

export function DeleteRole({ role }: { role: string }) {
  const work = async () => {
    await writeAndConfirm('auth/role/delete', { role }, async () => !(await hasRole(role)))
    return 'Deleted the role.'
  }
  const preview = ({ use }: Awaited<ReturnType<typeof loadRoleUse>>): PreviewView => {
    if (use === undefined) return { body: <p>The role no longer exists.</p>, action: undefined, work }
    const body = (
      <>
        <p>These users lose the role's permissions: {listNames(use.users)}</p>
        <ul>
          {use.permissions.map((permission, i) => (
            <li key={i}>
              <PermissionText permission={permission} />
            </li>
          ))}
        </ul>
      </>
    )
    return { body, action: 'Delete', confirm: escapeName(role), work }
  }
  return (
    <CheckedDialog title="Delete the role" subject="The role" load={(signal) => loadRoleUse(role, signal)}>
      {preview}
    </CheckedDialog>
  )
}

export function GrantPermission({ role }: { role: string }) {
  const work = async (fields: FormValues) => {
    const key = parseEscaped(fields('key'))
    const isForAll = fields('all') !== ''
    if (key === '' && !isForAll) throw new Error('Enter a key, or select “All keys”.')
    if (key !== '' && isForAll) throw new Error('Either clear the key, or deselect “All keys”.')
    const keys = toKeyRange({ key, prefix: isForAll || fields('prefix') !== '' })
    // A grant replaces the role's permission for the same keys, so it must include that permission.
    const held = await findPermission(role, keys)
    const isWidened = held !== undefined && (held.permType ?? 'READ') !== fields('access')
    const permType = isWidened ? 'READWRITE' : fields('access')
    await writeRepeatable(etcdOnce('auth/role/grant', { name: role, perm: { permType, ...keys } }))
    return isWidened ? 'Granted the permission. The role can read and write these keys.' : 'Granted the permission.'
  }
  return (
    <FormDialog title={`Grant a permission to ${escapeName(role)}`} action="Grant" recheck="inWork" work={work}>
      <Select label="Access" name="access" options={accesses} />
      <Field label="Key" name="key" placeholder="/app/" />
      <Checkbox name="prefix" initial>
        As a prefix
      </Checkbox>
      <Checkbox name="all">All keys</Checkbox>
    </FormDialog>
  )
}

export function RevokePermission({ role, permission }: { role: string; permission: Permission }) {
  const { key, range_end } = permission
  const isRevoked = async () => (await findPermission(role, permission)) === undefined
  const work = () =>
    writeAndConfirm('auth/role/revoke', { role, key, range_end }, isRevoked).then(() => 'Revoked the permission.')
  const load = async (signal: AbortSignal) => ({ held: await findPermission(role, permission, signal) })
  return (
    <CheckedDialog title="Revoke the permission" subject="The permission" load={load}>
      {({ held }) =>
        held === undefined
          ? { body: <p>The role no longer has this permission.</p>, action: undefined, work }
          : { body: <PermissionText permission={held} />, action: 'Revoke', confirm: escapeName(role), work }
      }
    </CheckedDialog>
  )
}
