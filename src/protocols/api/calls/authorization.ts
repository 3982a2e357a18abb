/**
 * Authorization for methods that must check the caller up front, such as those of the Maintenance service, which expose
 * cluster internals or can disrupt the cluster. Proposals and key reads are authorized in the layers below the
 * services.
 */

import { AlarmAction, type MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Call, Freshness, Identity, MemberPort, RequiredPermission } from './member-port.ts'
import type { Handlers } from './service.ts'

/** Runs `proceed` if the caller is authorized. The check is synchronous unless the member must first catch up. */
export function whenAuthorized(
  backend: MemberPort,
  call: Call,
  need: RequiredPermission,
  fail: (error: unknown) => void,
  proceed: () => void,
  freshness?: Freshness,
): void {
  const denial = backend.auth.authorize(call, need, freshness)
  if (denial === undefined) proceed()
  else if (denial instanceof RequestError) fail(denial)
  else denial.then((finalDenial) => (finalDenial === undefined ? proceed() : fail(finalDenial))).catch(fail)
}

/**
 * Check this arbitrary read permission to detect an outdated JWT: one issued before the last change to users and roles.
 * Checks of other permissions, such as `admin`, accept an outdated JWT.
 */
export const probeKeyRead: RequiredPermission = { read: '\0', rangeEnd: '' }

/** Like authorizing for `admin`, but also rejects an outdated JWT, which etcd's admin RPCs accept. */
export async function authorizeCurrentAdmin(
  backend: Pick<MemberPort, 'auth'>,
  call: Call,
): Promise<RequestError | undefined> {
  return (await backend.auth.authorize(call, probeKeyRead)) ?? backend.auth.authorize(call, 'admin', 'local')
}

/**
 * Returns an error if a session that was opened as `identity` must close. A member that is installing a
 * snapshot has no users to check against, and no keys to reveal, so the check passes until the install is complete.
 */
export function recheckIdentity(
  backend: Pick<MemberPort, 'auth'>,
  identity: Identity | undefined,
): RequestError | undefined {
  try {
    return backend.auth.recheck(identity, [])
  } catch (error) {
    if (error instanceof RequestError && error.reason === 'Stopped') return undefined
    throw error
  }
}

export function withMaintenanceAuth(
  backend: MemberPort,
  handlers: Handlers<typeof MaintenanceService>,
): Handlers<typeof MaintenanceService> {
  const withAuth =
    <Request, C extends Call & { fail(error: unknown): void }>(
      need: (request: Request) => RequiredPermission,
      handle: (request: Request, call: C) => void,
      freshness?: Freshness,
    ) =>
    (request: Request, call: C): void => {
      const fail = (error: unknown): void => call.fail(error)
      whenAuthorized(backend, call, need(request), fail, () => handle(request, call), freshness)
    }
  const admin = (): RequiredPermission => 'admin'
  return {
    ...handlers,
    alarm: withAuth(({ action }) => (action === AlarmAction.GET ? 'authenticated' : 'admin'), handlers.alarm),
    status: withAuth(() => 'authenticated', handlers.status, 'local'),
    defragment: withAuth(admin, handlers.defragment),
    hash: withAuth(admin, handlers.hash),
    hashKv: withAuth(admin, handlers.hashKv),
    moveLeader: withAuth(admin, handlers.moveLeader),
    downgrade: withAuth(admin, handlers.downgrade, 'current'),
    snapshot: (request, stream) => {
      const fail = (error: unknown): void => stream.end(error)
      whenAuthorized(backend, stream, 'admin', fail, () => handlers.snapshot(request, stream))
    },
  }
}
