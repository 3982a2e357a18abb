/** Generators for cluster and maintenance requests: members, alarms, hashes and versions. */
import * as fc from 'fast-check'
import { ClusterService } from '../../../../src/generated/etcdserverpb/cluster.ts'
import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  MaintenanceService,
} from '../../../../src/generated/etcdserverpb/maintenance.ts'
import { HealthService } from '../../../../src/generated/grpc/health/v1/health.ts'
import { GeneratedId, type Step } from '../step.ts'
import { authentication } from './auth.ts'
import { call, revision, type Steps, steps, weighted } from './basics.ts'
import { keyValues } from './keys.ts'
import { leasing } from './leases.ts'

const { methods: cluster } = ClusterService
const { methods: maintenance } = MaintenanceService

const peerUrl = fc.constantFrom('http://127.0.0.1:1', 'http://127.0.0.1:2', 'http://localhost:2380')
const learnersUrl = fc.oneof({ weight: 3, arbitrary: peerUrl }, fc.constantFrom('nonsense', ''))
const memberId = weighted<unknown>(
  [4, fc.constantFrom(new GeneratedId(0), new GeneratedId(1))],
  [1, fc.constantFrom(0n, 5n)],
)

const alarm = fc.record({
  action: fc.constantFrom(AlarmAction.GET, AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE),
  memberId: fc.constantFrom(0n, 5n),
  alarm: fc.integer({ min: 0, max: 2 }),
})
/** An alarm rejects most requests, so it is raised only briefly and then cleared. */
export const underAlarm: Steps = fc
  .tuple(
    fc.constantFrom(1, 2),
    fc.constantFrom(0n, 5n),
    fc.array(fc.constantFrom('kv', 'lease', 'auth'), { minLength: 3, maxLength: 8 }),
  )
  .chain(([alarm, memberId, rooms]) =>
    fc
      .tuple(
        steps([maintenance.alarm, { action: AlarmAction.ACTIVATE, memberId, alarm }]),
        call(maintenance.status),
        ...rooms.map((room) => ({ kv: keyValues, lease: leasing, auth: authentication })[room] as Steps),
        steps([maintenance.alarm, { action: AlarmAction.DEACTIVATE, memberId, alarm }]),
      )
      .map((parts) => parts.flat()),
  )

export const maintenanceSteps = weighted<readonly Step[]>(
  [8, call(maintenance.hashKv, fc.record({ revision }))],
  [3, call(maintenance.status)],
  [
    2,
    call(
      maintenance.alarm,
      alarm.filter(({ action, alarm }) => action !== AlarmAction.ACTIVATE || alarm === AlarmType.NONE),
    ),
  ],
  [1, call(maintenance.defragment)],
  [1, call(maintenance.hash)],
  [1, call(maintenance.snapshot)],
  [1, call(HealthService.methods.check, fc.record({ service: fc.constantFrom('', 'etcdserverpb.KV') }))],
  [1, call(maintenance.moveLeader, fc.record({ targetId: memberId }))],
  [
    1,
    call(
      maintenance.downgrade,
      fc.record({
        action: fc.constantFrom(DowngradeAction.VALIDATE, DowngradeAction.CANCEL, 5),
        version: fc.constantFrom('3.6', '3.6.0', '3.5', '3.7', '4.0', '', 'x'),
      }),
    ),
  ],
)

export const members = weighted<readonly Step[]>(
  [2, call(cluster.memberList, fc.record({ linearizable: fc.boolean() }))],
  [
    1,
    call(
      cluster.memberAdd,
      fc.record({ peerUrls: fc.array(learnersUrl, { maxLength: 2 }), isLearner: fc.constant(true) }),
    ),
  ],
  [2, call(cluster.memberRemove, fc.record({ id: memberId }))],
  // Only valid URLs here: etcd crashes if another member is updated with an invalid one.
  [
    1,
    call(
      cluster.memberUpdate,
      fc.record({ id: memberId, peerUrls: fc.array(peerUrl, { minLength: 1, maxLength: 2 }) }),
    ),
  ],
  [1, call(cluster.memberPromote, fc.record({ id: memberId }))],
)
