/** The global log that all members must agree on, and the member list that its commands produce. */
import assert from 'node:assert/strict'
import type { Entry } from '../../../src/consensus/raft/entry.ts'
import type { DesiredRegion, DesiredRole } from '../../../src/server/regions/tiers/ports.ts'

/** Region 2 has id 20, and its members have ids 21, 22, ... */
export function regionOf(id: bigint): bigint {
  return id - (id % 10n)
}

/** Builds the command that gives members or regions a role, or removes them. */
export function encodeRoleCommand(role: DesiredRole['role'] | 'gone', ids: readonly bigint[]): Buffer {
  return Buffer.from(`role ${role} ${ids.join(' ')}`)
}

export class GlobalLogModel {
  /** Indexed by log index. The log starts after index 1. */
  readonly commands = ['', '']
  /** The highest index that any member has applied, and that a client may therefore have seen. */
  applied = 1
  readonly #roles = new Map<bigint, DesiredRole['role'] | 'gone'>()
  readonly #lists: { readonly from: number; readonly regions: readonly DesiredRegion[] }[] = []
  readonly #leaders = new Map<number, bigint>()

  constructor(initialMembers: readonly bigint[]) {
    this.#setRole(1, 'voter', [...initialMembers, ...initialMembers.map(regionOf)])
  }

  onCommitted(member: bigint, { index, type, data }: Entry): void {
    const command = data.toString(type === 'normal' ? 'utf8' : 'hex')
    if (index < this.commands.length) {
      assert.equal(command, this.commands[index], `member ${member} has another entry at ${index}`)
      return
    }
    this.commands.push(command)
    const [word, role, ...ids] = command.split(' ')
    if (word === 'role') this.#setRole(index, role as DesiredRole['role'], ids.map(BigInt))
  }

  onLeader(member: bigint, term: number): void {
    assert.equal(this.#leaders.get(term) ?? member, member, `two leaders in global term ${term}`)
    this.#leaders.set(term, member)
  }

  roleOf(id: bigint): DesiredRole['role'] | 'gone' | undefined {
    return this.#roles.get(id)
  }

  regionsAt(index: number): readonly DesiredRegion[] {
    return this.#lists.findLast(({ from }) => from <= index)?.regions ?? []
  }

  #setRole(from: number, role: DesiredRole['role'] | 'gone', ids: readonly bigint[]): void {
    const order = [undefined, 'learner', 'voter', 'leaving', 'gone']
    for (const id of ids) if (order.indexOf(role) > order.indexOf(this.#roles.get(id))) this.#roles.set(id, role)
    const assigned = [...this.#roles].flatMap(([id, role]) => (role === 'gone' ? [] : [{ id, role }]))
    const regions = assigned
      .map((each) => ({ ...each, members: assigned.filter(({ id }) => id !== each.id && regionOf(id) === each.id) }))
      .filter(({ members }) => members.length > 0)
    this.#lists.push({ from, regions })
  }
}
