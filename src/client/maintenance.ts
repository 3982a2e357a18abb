/** The maintenance API. Most calls apply to a single member, which the `endpoint` option selects. */

import {
  AlarmAction,
  type AlarmMember,
  AlarmType,
  type HashKVResponse,
  MaintenanceService,
  type StatusResponse,
} from '../generated/etcdserverpb/maintenance.ts'
import { checkOptions, must } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { wireId, wireNumbers } from './keys.ts'
import { type CallOptions, callRules } from './options.ts'
import { Snapshot } from './snapshot.ts'
import type { Transport } from './transport.ts'

export { type AlarmMember, AlarmType, type HashKVResponse, type StatusResponse }

export interface Alarms {
  readonly header: Header
  readonly alarms: readonly AlarmMember[]
}

/** Most of these calls apply to a single member, which the option `endpoint` selects. */
export class Maintenance {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  async status(options: CallOptions = {}): Promise<StatusResponse> {
    checkOptions('maintenance.status', options, callRules)
    return this.#transport.call(MaintenanceService.methods.status, {}, options)
  }

  async alarms(options: CallOptions = {}): Promise<Alarms> {
    checkOptions('maintenance.alarms', options, callRules)
    return this.#alarm({ action: AlarmAction.GET }, options)
  }

  /** Disarms one alarm, or all alarms if none is given. Returns the alarms that were cleared. */
  async disarm(alarm?: AlarmMember, options: CallOptions = {}): Promise<Alarms> {
    checkOptions('maintenance.disarm', options, callRules)
    if (alarm !== undefined) {
      checkOptions('an alarm', alarm, { memberId: must.unchecked, alarm: must.integer })
      const memberId = wireId('member', alarm.memberId)
      return this.#alarm({ action: AlarmAction.DEACTIVATE, memberId, alarm: alarm.alarm }, options)
    }
    const { header, alarms } = await this.alarms(options)
    const cleared: AlarmMember[] = []
    for (const each of alarms) cleared.push(...(await this.disarm(each, options)).alarms)
    return { header, alarms: cleared }
  }

  /** Releases one member's unused space to the file system. The member may be slow in the meantime. */
  async defragment(options: CallOptions = {}): Promise<void> {
    checkOptions('maintenance.defragment', options, callRules)
    await this.#transport.call(MaintenanceService.methods.defragment, {}, options)
  }

  /** Returns the hash of the history up to `revision` (0 means the latest), which is the same on every member. */
  async hashKv(revision = 0, options: CallOptions = {}): Promise<HashKVResponse> {
    checkOptions('maintenance.hashKv', options, callRules)
    return this.#transport.call(MaintenanceService.methods.hashKv, wireNumbers({ revision }), options)
  }

  /**
   * Transfers leadership to `targetId`. The call must be sent to the leader.
   * @throws RequestError NotLeader, BadLeaderTransferee
   */
  async moveLeader(targetId: bigint, options: CallOptions = {}): Promise<void> {
    checkOptions('maintenance.moveLeader', options, callRules)
    await this.#transport.call(MaintenanceService.methods.moveLeader, { targetId: wireId('member', targetId) }, options)
  }

  /** Streams a snapshot of one member. The call starts when the result is iterated, and has no timeout by default. */
  snapshot(options: CallOptions = {}): Snapshot {
    checkOptions('maintenance.snapshot', options, callRules)
    return new Snapshot(this.#transport, options)
  }

  async #alarm(
    request: { action: AlarmAction; memberId?: bigint; alarm?: AlarmType },
    options: CallOptions,
  ): Promise<Alarms> {
    const { header, alarms } = await this.#transport.call(MaintenanceService.methods.alarm, request, options)
    return { header: headerOrDefault(header), alarms }
  }
}
