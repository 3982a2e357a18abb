/** Users with their roles, and roles with their permissions. Users without the root role see only their own. */
import { Plus, X } from 'lucide-preact'
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import {
  AddRole,
  AddUser,
  ChangePassword,
  DeleteRole,
  DeleteUser,
  GrantPermission,
  GrantRole,
  type Permission,
  PermissionText,
  RevokePermission,
  RevokeRole,
  SwitchAuthentication,
} from '../dialogs/users.tsx'
import { etcd } from '../server/etcd.ts'
import { session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Heading } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

interface Lists {
  readonly users?: readonly string[]
  readonly roles?: readonly string[]
  readonly perm?: readonly Permission[]
}

async function loadNames(signal: AbortSignal): Promise<Lists> {
  const { admin, user = '' } = session()
  if (!admin) return { users: [user], ...(await etcd<Lists>('auth/user/get', { name: user }, signal)) }
  return { ...(await etcd<Lists>('auth/user/list', {}, signal)), ...(await etcd<Lists>('auth/role/list', {}, signal)) }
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
  const load = useLoad((signal) => etcd<Lists>('auth/user/get', { name }, signal), name)
  return <Loaded load={load}>{({ roles }) => <div class="row">{roles?.map(chip) ?? 'none'}</div>}</Loaded>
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
  const load = useLoad((signal) => etcd<Lists>('auth/role/get', { role }, signal), role)
  return <Loaded load={load}>{({ perm }) => <div class="row">{perm?.map(chip) ?? 'none'}</div>}</Loaded>
}

function Users({ users = [], roles = [] }: Lists) {
  // The root role can be granted without being created. List it last so that the dialog does not preselect it.
  const grantable = [...roles.filter((role) => role !== 'root'), 'root']
  const columns = {
    User: (name: string) => <b>{escapeName(name)}</b>,
    Roles: (name: string) => <RolesOf name={name} />,
    Actions: (name: string) => (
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
      <Table label="Users" rows={users} columns={columns} empty="There are no users." />
    </Card>
  )
}

function Roles({ roles = [] }: Lists) {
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
      <Table label="Roles" rows={roles} columns={columns} empty="There are no roles." />
    </Card>
  )
}

export function UsersScreen() {
  const { authEnabled, admin } = session()
  return (
    <>
      <Heading
        title="Users and roles"
        about={authEnabled ? 'Authentication is on.' : 'Authentication is off, so permissions are not checked.'}
      >
        <DialogButton admin opens={<SwitchAuthentication verb={authEnabled ? 'disable' : 'enable'} />}>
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
