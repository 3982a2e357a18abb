/** The Maintenance service: status, alarms, hashes, defragmentation, snapshots, leadership transfer and downgrades. */

import { createHash } from 'node:crypto'
import type {
  AlarmRequest,
  MaintenanceService,
  SnapshotResponseInit,
  StatusResponseInit,
} from '../../../generated/etcdserverpb/maintenance.ts'
import { AlarmAction, DowngradeAction } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Resources } from '../../../resources/resources.ts'
import { workCost } from '../../../resources/work-scheduler.ts'
import { RequestError } from '../../../rules/errors.ts'
import { header } from '../calls/header.ts'
import { type Alarm, AlarmType, type Call, type MemberPort } from '../calls/member-port.ts'
import { sendAll } from '../calls/send-all.ts'
import { type Handlers, replyWhenResolved, runOrFail } from '../calls/service.ts'

/** The size of one snapshot message. etcd sends 32 KiB, but clients accept any size, and larger ones cost less. */
const snapshotBlobBytes = 256 * 1024

export function maintenanceHandlers(backend: MemberPort): Handlers<typeof MaintenanceService> {
  return {
    alarm(request, call) {
      if (request.action === AlarmAction.GET) {
        const reply = (): void => {
          call.reply({ header: header(backend), alarms: filterAlarms(backend, request).map(alarmMember) })
        }
        backend.linearizeWithWriteErrors(call, (error) =>
          error === undefined ? runOrFail(call, reply) : call.fail(error),
        )
      } else if (request.action === AlarmAction.ACTIVATE || request.action === AlarmAction.DEACTIVATE) {
        backend.propose({ case: 'alarm', value: request }, call, (error, result) => {
          if (result === undefined) return call.fail(error)
          call.reply({ header: header(backend, result.revision), alarms: result.alarms.map(alarmMember) })
        })
      } else {
        // A client can send any enum value, and an unknown one must not enter the Raft log.
        call.fail(new RequestError('UnknownMethod'))
      }
    },

    status({ withOrigin }, call) {
      call.reply(statusResponse(backend, withOrigin))
    },

    defragment(_request, call) {
      replyWhenResolved(call, backend.maintenance.defragment(), () => ({}))
    },

    hash(_request, call) {
      replyWhenResolved(call, backend.maintenance.hash(), (hash) => ({ header: header(backend), hash }))
    },

    hashKv({ revision }, call) {
      replyWhenResolved(call, backend.maintenance.hashKv(revision), (result) => {
        const { hash, compactRevision, hashRevision } = result
        return { header: header(backend, result.revision), hash, compactRevision, hashRevision }
      })
    },

    snapshot(_request, stream) {
      sendAll(stream, inTurns(snapshotMessages(backend), backend.resources, stream))
    },

    moveLeader({ targetId }, call) {
      if (backend.maintenance.status().leader !== backend.memberId) return call.fail(new RequestError('NotLeader'))
      const target = backend.cluster.members().find((member) => member.id === targetId)
      if (target === undefined || target.isLearner) return call.fail(new RequestError('BadLeaderTransferee'))
      replyWhenResolved(call, backend.maintenance.moveLeader(targetId, call), () => ({}))
    },

    downgrade({ action, version }, call) {
      const name = downgradeActions[action]
      // A client can send any enum value.
      if (name === undefined) return call.fail(new RequestError('UnknownMethod'))
      const clusterVersion = backend.maintenance.downgrade(name, version)
      replyWhenResolved(call, clusterVersion, (version) => ({ header: header(backend), version }))
    },
  }
}

const downgradeActions: { readonly [action: number]: 'validate' | 'enable' | 'cancel' } = {
  [DowngradeAction.VALIDATE]: 'validate',
  [DowngradeAction.ENABLE]: 'enable',
  [DowngradeAction.CANCEL]: 'cancel',
}

function filterAlarms(backend: MemberPort, { alarm }: AlarmRequest): readonly Alarm[] {
  const alarms = backend.maintenance.alarms()
  return alarm === AlarmType.NONE ? alarms : alarms.filter((raised) => raised.alarm === alarm)
}

function alarmMember({ memberId, alarm }: Alarm): { readonly memberId: bigint; readonly alarm: AlarmRequest['alarm'] } {
  return { memberId, alarm: alarm as AlarmRequest['alarm'] }
}

export function statusResponse(backend: MemberPort, withOrigin = false): StatusResponseInit {
  const { downgrade, origin, earlyCommit, ...status } = backend.maintenance.status()
  // Every user may call Status, and the name of a backup tells where the others are.
  const shown = withOrigin && origin !== undefined && { origin: { ...origin, source: '' } }
  const isDefault = earlyCommit && status.fastPath === undefined
  const commit = (withOrigin || !isDefault) && { earlyCommit: { enabled: earlyCommit } }
  return { header: header(backend), ...status, downgradeInfo: downgrade, ...shown, ...commit }
}

/**
 * Yields the snapshot in blobs of {@link snapshotBlobBytes}, followed by a 32-byte SHA-256 of the data with which the
 * client verifies it. `remaining_bytes` counts the bytes after each blob, excluding the digest.
 */
export async function* snapshotMessages(backend: MemberPort): AsyncGenerator<SnapshotResponseInit> {
  const { bytes, version, chunks } = await backend.maintenance.snapshot()
  const digest = createHash('sha256')
  let remainingBytes = bytes
  for await (const blob of rechunk(chunks, snapshotBlobBytes)) {
    digest.update(blob)
    remainingBytes -= blob.length
    yield { remainingBytes, blob, version }
  }
  if (remainingBytes !== 0) throw new Error(`the snapshot is ${remainingBytes} bytes shorter than announced`)
  yield { remainingBytes: 0, blob: digest.digest(), version }
}

/** Building a backup takes about four times as long as sending it. */
const snapshotCostPerByte = 4

async function* inTurns(
  messages: AsyncIterable<SnapshotResponseInit>,
  { scheduler, clients }: Resources,
  call: Call,
): AsyncGenerator<SnapshotResponseInit> {
  const client = clients.identify(call)
  let cost = 0
  for await (const message of messages) {
    yield message
    cost += snapshotCostPerByte * (message.blob?.length ?? 0)
    if (cost < workCost.slice) continue
    await scheduler.turn(client, cost)
    cost = 0
  }
}

/** Regroups the bytes into chunks of `chunkBytes`. The last chunk may be shorter. */
async function* rechunk(chunks: AsyncIterable<Buffer>, chunkBytes: number): AsyncGenerator<Buffer> {
  let held: Buffer[] = []
  let heldBytes = 0
  for await (const chunk of chunks) {
    let at = 0
    for (let end = chunkBytes - heldBytes; end <= chunk.length; end += chunkBytes) {
      const part = chunk.subarray(at, end)
      yield heldBytes === 0 ? part : Buffer.concat([...held, part])
      held = []
      heldBytes = 0
      at = end
    }
    if (at < chunk.length) held.push(chunk.subarray(at))
    heldBytes += chunk.length - at
  }
  if (heldBytes > 0) yield Buffer.concat(held)
}
