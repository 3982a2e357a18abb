/** Users with their roles, and roles with their permissions. Users without the root role see only their own. */
import { Plus, X } from 'lucide-preact'
import { useLayoutEffect } from 'preact/hooks'
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import type { Logins } from '../../messages.ts'
import { DisableAuthentication, EnableAuthentication } from '../dialogs/authentication.tsx'
import {
  AddRole,
  AddUser,
  ChangePassword,
  DeleteRole,
  DeleteUser,
  GrantPermission,
  GrantRole,
  PermissionText,
  RevokePermission,
  RevokeRole,
} from '../dialogs/users.tsx'
import { authRevisionStore } from '../server/heartbeat.ts'
import { session } from '../server/requests.ts'
import { listPermissions, listRoles, listRolesOf, loadLogins, type Permission } from '../server/users.ts'
import { DialogButton } from '../ui/action.tsx'
import { Loaded, reloadData, useLoad } from '../ui/load.tsx'
import { Badge, Card, Heading } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

interface Lists {
  readonly users: readonly User[]
  readonly roles: readonly string[]
}
type User = Pick<Logins['users'][number], 'name' | 'hasPassword'>

async function loadNames(signal: AbortSignal): Promise<Lists> {
  const { admin, user: name = '' } = session()
  if (!admin) return { users: [{ name, hasPassword: true }], roles: await listRolesOf(name, signal) }
  return { users: (await loadLogins(signal)).users, roles: await listRoles(signal) }
}

function RolesOf({ name }: { name: string }) {
  const chip = (role: string) => (
    <span key={role} class="chip">
      {escapeName(role)}
      <DialogButton
        admin
        kind="quiet"
        icon={X}
        label={`Revoke role ${escapeName(role)}`}
        opens={<RevokeRole name={name} role={role} />}
      />
    </span>
  )
  const load = useLoad((signal) => listRolesOf(name, signal), name)
  return <Loaded load={load}>{(roles) => <div class="row">{roles.length > 0 ? roles.map(chip) : 'none'}</div>}</Loaded>
}

function PermissionsOf({ role }: { role: string }) {
  const chip = (permission: Permission, i: number) => (
    <span key={i} class="chip">
      <PermissionText permission={permission} />
      <DialogButton
        admin
        kind="quiet"
        icon={X}
        label="Revoke permission"
        opens={<RevokePermission role={role} permission={permission} />}
      />
    </span>
  )
  const load = useLoad((signal) => listPermissions(role, signal), role)
  return <Loaded load={load}>{(held) => <div class="row">{held.length > 0 ? held.map(chip) : 'none'}</div>}</Loaded>
}

function Users({ users, roles }: Lists) {
  // The root role can be granted without being created.
  const grantable = [...roles.filter((role) => role !== 'root'), 'root']
  const columns = {
    User: ({ name, hasPassword }: User) => (
      <div class="row">
        <b>{escapeName(name)}</b>
        {!hasPassword && <Badge tone="warn">no password</Badge>}
      </div>
    ),
    Roles: ({ name }: User) => <RolesOf name={name} />,
    Actions: ({ name }: User) => (
      <>
        <DialogButton admin opens={<GrantRole user={name} roles={grantable} />}>
          Grant role
        </DialogButton>
        <DialogButton admin opens={<ChangePassword name={name} />}>
          Change password
        </DialogButton>
        <DialogButton admin kind="danger" opens={<DeleteUser name={name} />}>
          Delete
        </DialogButton>
      </>
    ),
  }
  return (
    <Card
      title="Users"
      actions={
        <DialogButton admin icon={Plus} opens={<AddUser />}>
          New user
        </DialogButton>
      }
    >
      <Table label="Users" rows={users} rowKey={({ name }) => name} columns={columns} empty="There are no users." />
    </Card>
  )
}

function Roles({ roles }: Lists) {
  const columns = {
    Role: (role: string) => <b>{escapeName(role)}</b>,
    Permissions: (role: string) => (role === 'root' ? 'everything' : <PermissionsOf role={role} />),
    Actions: (role: string) => (
      <>
        {role !== 'root' && (
          <DialogButton admin opens={<GrantPermission role={role} />}>
            Grant permission
          </DialogButton>
        )}
        <DialogButton admin kind="danger" opens={<DeleteRole role={role} />}>
          Delete
        </DialogButton>
      </>
    ),
  }
  return (
    <Card
      title="Roles"
      actions={
        <DialogButton admin icon={Plus} opens={<AddRole />}>
          New role
        </DialogButton>
      }
    >
      <Table label="Roles" rows={roles} rowKey={(role) => role} columns={columns} empty="There are no roles." />
    </Card>
  )
}

export function UsersScreen() {
  const { authEnabled, admin } = session()
  useLayoutEffect(() => {
    authRevisionStore.listeners.add(reloadData)
    return () => void authRevisionStore.listeners.delete(reloadData)
  }, [])
  return (
    <>
      <Heading
        title="Users and roles"
        about={authEnabled ? 'Authentication is on.' : 'Authentication is off, so permissions are not checked.'}
      >
        <DialogButton admin opens={authEnabled ? <DisableAuthentication /> : <EnableAuthentication />}>
          {authEnabled ? 'Disable' : 'Enable'} authentication
        </DialogButton>
      </Heading>
      <Loaded load={useLoad(loadNames, admin)}>
        {(lists) => (
          <>
            <Users {...lists} />
            <Roles {...lists} />
          </>
        )}
      </Loaded>
    </>
  )
}
