/**
 * Lets the controller read and change users, roles and quotas through the peer port. It authenticates as for a membership change,
 * which can already copy all data. It needs no password, so it can also replace root's, and after a restore.
 */

import { type CallOf, type CallRoutes, serveSignedCalls } from '../../consensus/peer/calls.ts'
import type { Signing } from '../../consensus/peer/signed-call.ts'
import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import type { LifecycleAccessChangeRequest, LifecycleAccessResponseInit } from '../../generated/keelson/lifecycle.ts'
import { QuotasService } from '../../generated/keelson/quota.ts'
import { toPromise } from '../../protocols/api/calls/member-port.ts'
import { type Recording, recordRoute } from '../../protocols/api/calls/recorded.ts'
import type { CallContext } from '../../protocols/api/calls/service.ts'
import type { Client } from '../../resources/clients.ts'
import { RequestError } from '../../rules/errors.ts'
import type { Member } from '../member/member.ts'

export interface AccessCallsOptions {
  readonly signing: Signing
  readonly bcryptCost: number
  /** Undefined while no member runs. */
  readonly member: () => Member | undefined
  readonly recording: () => Recording | undefined
}

/** The commands that the controller may send, with the methods under which the audit log records them. */
const methods = {
  authEnable: AuthService.methods.authEnable,
  authUserAdd: AuthService.methods.userAdd,
  authUserDelete: AuthService.methods.userDelete,
  authUserChangePassword: AuthService.methods.userChangePassword,
  authUserGrantRole: AuthService.methods.userGrantRole,
  authUserRevokeRole: AuthService.methods.userRevokeRole,
  authRoleAdd: AuthService.methods.roleAdd,
  authRoleDelete: AuthService.methods.roleDelete,
  authRoleGrantPermission: AuthService.methods.roleGrantPermission,
  authRoleRevokePermission: AuthService.methods.roleRevokePermission,
  quotaSet: QuotasService.methods.quotaSet,
  quotaRemove: QuotasService.methods.quotaRemove,
} as const

type Request = NonNullable<NonNullable<LifecycleAccessChangeRequest['command']>['request']>
export type AccessRequest = Extract<Request, { readonly case: keyof typeof methods }>

const controller: Client = { id: 'controller', connection: {} }

export function accessCalls({
  signing,
  bcryptCost,
  member,
  recording,
}: AccessCallsOptions): CallRoutes<CallOf<'access'>> {
  const requireMember = (): Member => {
    const running = member()
    if (running === undefined) throw new RequestError('Stopped')
    return running
  }
  return serveSignedCalls<CallOf<'access'>>(
    {
      lifecycleAccess: () => readAccess(requireMember(), bcryptCost),
      lifecycleAccessChange: async ({ command }) => {
        const running = requireMember()
        const request = command?.request
        if (!isAllowed(request)) throw new RequestError('NotAuthorized')
        await changeAccess(running, request, controller, recording())
        return {}
      },
    },
    signing,
  )
}

/** A command with a plain password is rejected, because it would reach the Raft log. */
function isAllowed(request: Request | undefined): request is AccessRequest {
  if (request?.case === undefined || !Object.hasOwn(methods, request.case)) return false
  return !('password' in request.value && request.value.password !== '')
}

async function readAccess(member: Member, bcryptCost: number): Promise<LifecycleAccessResponseInit> {
  const denial = member.condition.check('serves')
  if (denial !== undefined) throw denial
  await toPromise((done) => member.consensus.linearize(done))
  const { auth, quotas } = member.machine
  return {
    enabled: auth.enabled,
    users: auth.userNames().flatMap((name) => auth.user(name) ?? []),
    roles: auth.roleNames().map((name) => ({ name: Buffer.from(name), keyPermission: auth.permissionsOf(name) ?? [] })),
    quotas: quotas.list(),
    isReplica: !member.acceptsWrites,
    bcryptCost,
  }
}

/** Applies a change with root's permissions. The audit log names `author` as its client. */
export function changeAccess(
  member: Member,
  request: AccessRequest,
  author: Client,
  recording: Recording | undefined,
): Promise<unknown> {
  const call = trustedCall(author)
  return recordRoute<unknown>(recording, { path: methods[request.case].path, call, request: request.value }, () => {
    if (request.case === 'quotaSet') return member.quotas.set(request.value, call)
    if (request.case === 'quotaRemove') return member.quotas.remove(request.value.prefix, call)
    return toPromise((done) => member.propose(request, call, done))
  })
}

export function trustedCall(client: Client): CallContext {
  const nothing = (): undefined => undefined
  const unused = {
    deadlineMs: undefined,
    commonName: undefined,
    metadata: nothing,
    metadataBytes: nothing,
    setResponseMetadata: nothing,
  }
  return { ...unused, client, canceled: false, isTrusted: true }
}
