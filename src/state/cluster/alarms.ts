/**
 * Alarms report that a member is out of space or has corrupt data. An alarm persists across restarts and snapshots
 * until it is cleared by its exact member and type.
 *
 * Each alarm is one row with an empty value and this key:
 *
 *   | member id u64be | alarm i32be |
 */

import { assert } from '../../base/assert.ts'
import { AlarmType as WireAlarm } from '../../generated/etcdserverpb/maintenance.ts'
import type { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, WriteOp } from '../../storage/engine/engine.ts'
import { keyWithoutPrefix, spaceKey, spaceRange } from '../../storage/engine/keyspace.ts'

export type AlarmType = Exclude<WireAlarm, typeof WireAlarm.NONE>

export interface Alarm {
  /** Stored as given. 0 is used for corruption that cannot be attributed to a member. */
  readonly memberId: bigint
  readonly alarm: AlarmType
}

/**
 * The alarm with which a standby tells its former source that the promotion is committed. Its member ID is `PROMOTED` in ASCII.
 * The cluster's data may be outdated from then on, so its members confirm nothing that depends on the current state.
 *
 * The standby's fence cannot have that meaning, because it is raised while the promotion may still be aborted. To a member of
 * 0.8, this is one more CORRUPT alarm, so every release applies it alike.
 */
export const supersededAlarm: Alarm = { memberId: 0x5052_4f4d_4f54_4544n, alarm: WireAlarm.CORRUPT }
const supersededKey = encodeAlarmKey(supersededAlarm.memberId, supersededAlarm.alarm)

export function isSupersededAlarm({ memberId, alarm }: { readonly memberId: bigint; readonly alarm: number }): boolean {
  return memberId === supersededAlarm.memberId && alarm === supersededAlarm.alarm
}

export class Alarms {
  readonly #counts: RowCounter
  readonly #active = new Map<string, Alarm>()
  #ops: WriteOp[] = []

  /** @param counts updated for each row that is added or removed */
  constructor(counts: RowCounter) {
    this.#counts = counts
  }

  /** Sets an alarm and returns it, even if it was already set. */
  activate(memberId: bigint, alarm: AlarmType): readonly Alarm[] {
    const body = encodeAlarmKey(memberId, alarm)
    if (!this.#active.has(body)) {
      this.#active.set(body, { memberId, alarm })
      this.#counts.add('alarms', 1)
      this.#ops.push({ key: spaceKey('alarms', body), value: Buffer.alloc(0) })
    }
    return [{ memberId, alarm }]
  }

  /** Clears one member's alarm and returns it, or returns an empty list if it was not set. There are no wildcards. */
  deactivate(memberId: bigint, alarm: AlarmType): readonly Alarm[] {
    const body = encodeAlarmKey(memberId, alarm)
    if (!this.#active.delete(body)) return []
    this.#counts.add('alarms', -1)
    this.#ops.push({ key: spaceKey('alarms', body), value: undefined })
    return [{ memberId, alarm }]
  }

  /** Returns the alarms of one type, or all alarms for 0. */
  list(alarm: AlarmType | 0 = 0): readonly Alarm[] {
    return [...this.#active.values()].filter((active) => alarm === 0 || active.alarm === alarm)
  }

  /** Whether any member has this alarm. */
  has(alarm: AlarmType): boolean {
    for (const active of this.#active.values()) if (active.alarm === alarm) return true
    return false
  }

  /** True if `supersededAlarm` is raised. */
  get isSuperseded(): boolean {
    return this.#active.has(supersededKey)
  }

  /** Returns the writes since the last call, to be stored in the same batch as the applied index. */
  takeOps(): WriteOp[] {
    const ops = this.#ops
    this.#ops = []
    return ops
  }

  /** Loads all alarms into an empty instance. */
  async restore(engine: Pick<Engine, 'scan'>): Promise<void> {
    assert(this.#active.size === 0, 'alarms are restored once', this.#active.size)
    for await (const rows of engine.scan(spaceRange('alarms'))) {
      for (const { key } of rows) {
        const body = keyWithoutPrefix('alarms', key)
        this.#active.set(body, decodeAlarmKey(body))
      }
      this.#counts.add('alarms', rows.length)
    }
  }
}

function encodeAlarmKey(memberId: bigint, alarm: AlarmType): string {
  const body = Buffer.allocUnsafe(12)
  body.writeBigUInt64BE(BigInt.asUintN(64, memberId), 0)
  body.writeInt32BE(alarm, 8)
  return body.toString('latin1')
}

function decodeAlarmKey(body: string): Alarm {
  const bytes = Buffer.from(body, 'latin1')
  assert(bytes.length === 12, 'an alarm row has a member and a type', bytes.length)
  // A type from a newer version is kept as is. It blocks nothing here, and can be cleared.
  return { memberId: bytes.readBigUInt64BE(0), alarm: bytes.readInt32BE(8) as AlarmType }
}
