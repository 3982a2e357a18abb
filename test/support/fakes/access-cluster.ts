/** A cluster's users, roles and quotas without a member: the real auth store, and a map of quotas. */

import type { QuotaLimits } from '../../../src/generated/keelson/quota.ts'
import { Command, type CommandInit } from '../../../src/generated/keelson/raft.ts'
import type { AccessState } from '../../../src/operations/access/state.ts'
import { RequestError } from '../../../src/rules/errors.ts'
import { applyAuthCommand } from '../../../src/server/member/state/auth-commands.ts'
import type { UserChange } from '../../../src/server/member/state/command-table.ts'
import { AuthStore } from '../../../src/state/auth/auth-store.ts'
import { supportedLevel } from '../../../src/state/cluster/protocol-level.ts'
import { RowCounter } from '../../../src/storage/engine/applied.ts'

export class AccessCluster {
  readonly auth = new AuthStore(new RowCounter())
  readonly quotas = new Map<string, QuotaLimits>()
  /** The encoded commands, as in the Raft log. */
  readonly log: Buffer[] = []

  /** @throws RequestError as a member would */
  apply(given: NonNullable<CommandInit['request']>): void {
    const bytes = Command.encode({ request: given })
    const { request } = Command.decode(bytes)
    this.log.push(bytes)
    if (request?.case === 'quotaSet' && request.value.limits)
      this.quotas.set(request.value.prefix, request.value.limits)
    else if (request?.case === 'quotaRemove') {
      if (!this.quotas.delete(request.value.prefix)) throw new RequestError('QuotaNotFound', { detail: '' })
    } else {
      const reason = applyAuthCommand(this.auth, request as UserChange, supportedLevel)
      if (reason !== undefined) throw new RequestError(reason)
    }
  }

  /** Adds a user as an operator would. The stored hash is `hash`. */
  addUser(name: string, hash: string, ...roles: readonly string[]): void {
    this.apply({ case: 'authUserAdd', value: { name, hashedPassword: btoa(hash) } })
    for (const role of roles) this.apply({ case: 'authUserGrantRole', value: { user: name, role } })
  }

  hashOf(user: string): string | undefined {
    return this.auth.user(user)?.password.toString()
  }

  can(username: string, access: 'read' | 'write', key: string): boolean {
    return this.auth.checkRangeAccess({ username, revision: this.auth.revision }, access, key) === undefined
  }

  get state(): AccessState {
    const { auth } = this
    const stateOf = (name: string) => ({
      roles: auth.user(name)?.roles ?? [],
      acceptsPassword: !auth.user(name)?.options?.noPassword,
    })
    return {
      enabled: auth.enabled,
      users: new Map(auth.userNames().map((name) => [name, stateOf(name)])),
      roles: new Map(auth.roleNames().map((name) => [name, auth.permissionsOf(name) ?? []])),
      quotas: new Map(this.quotas),
    }
  }
}
