/** Reads users and roles. */
import { type Base64, type Logins, routes } from '../../messages.ts'
import { etcd } from './etcd.ts'
import { call } from './requests.ts'

export interface Permission {
  readonly permType?: 'READ' | 'WRITE' | 'READWRITE'
  readonly key?: Base64
  readonly range_end?: Base64
}

/** Needs the root role. */
export function loadLogins(signal?: AbortSignal): Promise<Logins> {
  return call(routes.logins, {}, signal)
}

export async function listRoles(signal?: AbortSignal): Promise<readonly string[]> {
  return (await etcd<{ roles?: string[] }>('auth/role/list', {}, signal)).roles ?? []
}

export async function listRolesOf(name: string, signal?: AbortSignal): Promise<readonly string[]> {
  return (await etcd<{ roles?: string[] }>('auth/user/get', { name }, signal)).roles ?? []
}

export async function listPermissions(role: string, signal?: AbortSignal): Promise<readonly Permission[]> {
  return (await etcd<{ perm?: Permission[] }>('auth/role/get', { role }, signal)).perm ?? []
}
