/** Dialogs for changing users, roles and permissions. */
import { openEnd, prefixEnd } from '../../../../base/key-range.ts'
import { escapeName, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import type { Base64 } from '../../messages.ts'
import { decodeBase64, etcd, toKeyRange } from '../server/etcd.ts'
import { loadSession } from '../server/requests.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues, Select } from '../ui/form.tsx'
import { KeyText } from '../ui/parts.tsx'
import { SelectionText } from './selection.tsx'

const accesses = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' } as const

export interface Permission {
  readonly permType?: keyof typeof accesses
  readonly key?: Base64
  readonly range_end?: Base64
}

export function PermissionText({ permission }: { permission: Permission }) {
  const [from, end] = [decodeBase64(permission.key), decodeBase64(permission.range_end)]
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

/** Creates a dialog action that makes one call to the Auth service. */
function change(path: string, request: (fields: FormValues) => object, done: string) {
  return (fields: FormValues) => etcd(`auth/${path}`, request(fields)).then(() => done)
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
  const request = (fields: FormValues) => {
    const password = passwordOf(fields)
    return { name: fields('name'), password, options: { no_password: password === '' } }
  }
  return (
    <FormDialog title="New user" action="Add" work={change('user/add', request, 'Added the user.')}>
      <Field label="Name" name="name" required />
      <PasswordFields required={false} />
      <p class="muted">A user without a password can only authenticate with a client certificate.</p>
    </FormDialog>
  )
}

export function ChangePassword({ name }: { name: string }) {
  const work = change('user/changepw', (fields) => ({ name, password: passwordOf(fields) }), 'Changed the password.')
  return (
    <FormDialog title={`New password for ${escapeName(name)}`} action="Change" work={work}>
      <PasswordFields required />
    </FormDialog>
  )
}

export function DeleteUser({ name }: { name: string }) {
  return (
    <FormDialog
      title="Delete the user"
      action="Delete"
      confirm={escapeName(name)}
      work={change('user/delete', () => ({ name }), 'Deleted the user.')}
    >
      <p>Clients that authenticate as this user lose access immediately.</p>
    </FormDialog>
  )
}

export function GrantRole({ user, roles }: { user: string; roles: readonly string[] }) {
  const work = change('user/grant', (fields) => ({ user, role: fields('role') }), 'Granted the role.')
  return (
    <FormDialog title={`Grant a role to ${escapeName(user)}`} action="Grant" work={work}>
      <Select label="Role" name="role" options={Object.fromEntries(roles.map((role) => [role, escapeName(role)]))} />
    </FormDialog>
  )
}

export function RevokeRole({ name, role }: { name: string; role: string }) {
  const work = change('user/revoke', () => ({ name, role }), 'Revoked the role.')
  return (
    <FormDialog
      title={`Revoke a role from ${escapeName(name)}`}
      action="Revoke"
      confirm={escapeName(role)}
      work={work}
    />
  )
}

export function AddRole() {
  return (
    <FormDialog
      title="New role"
      action="Add"
      work={change('role/add', (fields) => ({ name: fields('name') }), 'Added the role.')}
    >
      <Field label="Name" name="name" required />
    </FormDialog>
  )
}

export function DeleteRole({ role }: { role: string }) {
  return (
    <FormDialog
      title="Delete the role"
      action="Delete"
      confirm={escapeName(role)}
      work={change('role/delete', () => ({ role }), 'Deleted the role.')}
    >
      <p>Every user who has this role loses its permissions.</p>
    </FormDialog>
  )
}

export function GrantPermission({ role }: { role: string }) {
  const request = (fields: FormValues) => {
    const keys = toKeyRange({ key: parseEscaped(fields('key')), prefix: fields('prefix') !== '' })
    return { name: role, perm: { permType: fields('access'), ...keys } }
  }
  return (
    <FormDialog
      title={`Grant a permission to ${escapeName(role)}`}
      action="Grant"
      work={change('role/grant', request, 'Granted the permission.')}
    >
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
  const work = change('role/revoke', () => ({ role, key, range_end }), 'Revoked the permission.')
  return (
    <FormDialog title="Revoke the permission" action="Revoke" confirm={escapeName(role)} work={work}>
      <PermissionText permission={permission} />
    </FormDialog>
  )
}

export function SwitchAuthentication({ verb }: { verb: 'enable' | 'disable' }) {
  const work = async () => {
    await etcd(`auth/${verb}`)
    await loadSession()
    return `Authentication is ${verb}d.`
  }
  const action = verb === 'enable' ? 'Enable' : 'Disable'
  return (
    <FormDialog title={`${action} authentication`} action={action} confirm={verb} work={work}>
      <p>
        {verb === 'enable'
          ? 'Unauthenticated clients will be rejected. A user named root with the role root must exist.'
          : 'Anybody who can connect to the cluster can then read and change everything.'}
      </p>
    </FormDialog>
  )
}
