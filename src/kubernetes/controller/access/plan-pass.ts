/** Decides what a pass of the access keeper records and changes. It performs no I/O. */
import { assert } from '../../../base/assert.ts'
import type { LifecycleAccessResponse } from '../../../generated/keelson/lifecycle.ts'
import { QuotaLimits } from '../../../generated/keelson/quota.ts'
import type { Change } from '../../../operations/access/change.ts'
import { rootName } from '../../../operations/access/declaration.ts'
import { type AccessPlan, type PasswordCheck, planAccess } from '../../../operations/access/plan.ts'
import { type AccessState, needsPasswordOf } from '../../../operations/access/state.ts'
import { restoreHoldRole } from '../../../rules/reserved-roles.ts'
import type { AccessRecord, ReleaseAccess } from './release-access.ts'
import { recordRootLogin } from './root-password.ts'

export interface ObservedAccess {
  readonly release: ReleaseAccess
  readonly record: AccessRecord
  readonly cluster: LifecycleAccessResponse
  readonly checks: ReadonlyMap<string, PasswordCheck>
  readonly rootPassword: string | undefined
}

/** The three parts take effect in this order. */
export interface PassPlan {
  /** Takes another release's entries out of the ledger before this release adds any, so that the two are never confused. */
  readonly inherited: readonly Change[]
  readonly record: AccessRecord
  readonly plan: AccessPlan
  /** True if the release has declared authentication and then stopped declaring it, as in a rollback, but it is still on. */
  readonly isAuthUndeclared: boolean
}

export function planPass({
  release,
  record: before,
  cluster,
  checks,
  rootPassword: password,
}: ObservedAccess): PassPlan {
  const root = { hash: listHashes(cluster).get(rootName), matches: checks.get(rootName) === 'matches' }
  const record = password === undefined ? before : recordRootLogin(before, { ...root, password })
  const passwords = new Map(checks)
  if (password !== undefined && !record.managesRoot) passwords.set(rootName, { problem: describeMismatch(release) })
  const { enablesAuth } = release.declaration
  // Authentication is never turned off, so an application that lost its user could not connect at all.
  const isAuthUndeclared = record.declaredAuth === true && cluster.enabled && !enablesAuth
  const leftovers = !record.ownsLedger ? 'release' : isAuthUndeclared ? 'keepLogins' : 'remove'
  const plan = planAccess({ declaration: release.declaration, state: toState(cluster), passwords, leftovers })
  const setsRootPassword = plan.changes.some(({ commands }) => commands.map(needsPasswordOf).includes(rootName))
  assert(!setsRootPassword || record.managesRoot === true, "root's password is set only once its Secret has taken over")
  const isInherited = ({ action }: Change): boolean => !record.ownsLedger && action === 'release'
  return {
    inherited: plan.changes.filter(isInherited),
    record: { ...record, ownsLedger: true, declaredAuth: enablesAuth || isAuthUndeclared || undefined },
    isAuthUndeclared,
    plan: { ...plan, changes: plan.changes.filter((change) => !isInherited(change)) },
  }
}

/** True if the cluster was restored, and serves no client yet. */
export function isHeld({ roles }: LifecycleAccessResponse): boolean {
  return roles.some(({ name }) => name.toString() === restoreHoldRole)
}

export function listHashes({ users }: LifecycleAccessResponse): Map<string, string> {
  return new Map(users.map(({ name, password }) => [name.toString(), password.toString('latin1')]))
}

function describeMismatch({ secrets }: ReleaseAccess): string {
  const secret = `the Secret ${secrets.get(rootName)?.name}`
  return `it had another password than ${secret} before the controller managed it, and keeps that password. Write it, or a new one, to the Secret`
}

function toState({ enabled, users, roles, quotas }: LifecycleAccessResponse): AccessState {
  return {
    enabled,
    replacesGrants: true,
    users: new Map(
      users.map(({ name, roles, options }) => [
        name.toString(),
        { roles, acceptsPassword: options?.noPassword !== true },
      ]),
    ),
    roles: new Map(roles.map(({ name, keyPermission }) => [name.toString(), keyPermission])),
    quotas: new Map(quotas.map(({ prefix, limits }) => [prefix, limits ?? QuotaLimits.create({})])),
  }
}
