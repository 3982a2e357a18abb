/**
 * Message generators for every RPC. The messages are well-formed and mix hostile values with normal ones.
 *
 * Values that would end the test rather than be rejected are excluded: a root user (auth would lock the fuzzer out),
 * new voters (the quorum would be lost), and the ids of running members.
 */

import * as fc from 'fast-check'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../../src/generated/etcdserverpb/cluster.ts'
import { KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../src/generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../../src/generated/etcdserverpb/watch.ts'
import { HealthService } from '../../../src/generated/grpc/health/v1/health.ts'
import { ClientsService } from '../../../src/generated/keelson/clients.ts'
import { DiagnosticsService } from '../../../src/generated/keelson/diagnostics.ts'
import { ExplorerService } from '../../../src/generated/keelson/explorer.ts'
import { QuotasService } from '../../../src/generated/keelson/quota.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../../src/generated/v3lockpb/v3lock.ts'

export interface FuzzedMethod {
  readonly method: MethodDefinition
  /** In the input form of the method's codec. */
  readonly message: fc.Arbitrary<unknown>
  /** The call may block forever, so the fuzzer cancels it. */
  readonly waits?: boolean
  /** Relative frequency. Defaults to 2. */
  readonly weight?: number
}

const key = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom('a', 'b', 'c', 'a/b', 'a/c', 'b\0', 'lock/1', '\xff') },
  { weight: 1, arbitrary: fc.constantFrom('', '\0', '\xff'.repeat(300), 'k'.repeat(20_000)) },
  {
    weight: 1,
    arbitrary: fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
  },
)
const rangeEnd = fc.oneof({ weight: 3, arbitrary: fc.constant('') }, { weight: 2, arbitrary: key })
const value = fc.oneof(
  { weight: 8, arbitrary: fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)) },
  { weight: 1, arbitrary: fc.constantFrom(100_000, 1_600_000).map((bytes) => Buffer.alloc(bytes, 1)) },
)
const int64 = fc.oneof(
  { weight: 6, arbitrary: fc.integer({ min: -2, max: 60 }) },
  { weight: 1, arbitrary: fc.constantFrom(Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, 2 ** 32, -(2 ** 31)) },
)
const enumeration = (known: number): fc.Arbitrary<number> =>
  fc.oneof(
    { weight: 9, arbitrary: fc.integer({ min: 0, max: known - 1 }) },
    { weight: 1, arbitrary: fc.constantFrom(-1, known, 2 ** 31 - 1) },
  )
const leaseId = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom(1n, 2n, 3n) },
  { weight: 8, arbitrary: fc.constant(0n) },
  { weight: 1, arbitrary: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }) },
)
const unknownId = fc.oneof(fc.constant(0n), fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }))
const flag = fc.boolean()
/** For options that make most requests fail, so that most requests still succeed. */
const seldom = fc.nat(15).map((n) => n === 0)
const text = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom('u1', 'u2', 'r1', 'r2', '') },
  { weight: 1, arbitrary: fc.string({ unit: 'grapheme', maxLength: 100 }).filter((name) => name !== 'root') },
)

const rangeRequest = fc.record({
  key,
  rangeEnd,
  limit: int64,
  revision: int64,
  sortOrder: enumeration(3),
  sortTarget: enumeration(5),
  serializable: flag,
  keysOnly: flag,
  countOnly: flag,
  minModRevision: int64,
  maxModRevision: int64,
  minCreateRevision: int64,
  maxCreateRevision: int64,
})
const putRequest = fc.record({ key, value, lease: leaseId, prevKv: flag, ignoreValue: seldom, ignoreLease: seldom })
const deleteRequest = fc.record({ key, rangeEnd, prevKv: flag })
const compare = fc.record({
  result: enumeration(4),
  target: enumeration(5),
  key,
  rangeEnd,
  targetUnion: fc.oneof(
    fc.constant(undefined),
    fc.record({ case: fc.constantFrom('version', 'createRevision', 'modRevision'), value: int64 }),
    fc.record({ case: fc.constant('value'), value }),
    fc.record({ case: fc.constant('lease'), value: leaseId }),
  ),
})

function txnRequest(depth: number): fc.Arbitrary<unknown> {
  const op = fc.oneof(
    { weight: 1, arbitrary: fc.constant({}) },
    { weight: 4, arbitrary: rangeRequest.map((of) => ({ request: { case: 'requestRange', value: of } })) },
    { weight: 6, arbitrary: putRequest.map((of) => ({ request: { case: 'requestPut', value: of } })) },
    { weight: 3, arbitrary: deleteRequest.map((of) => ({ request: { case: 'requestDeleteRange', value: of } })) },
    ...(depth === 0
      ? []
      : [
          {
            weight: 2,
            arbitrary: txnRequest(depth - 1).map((of) => ({ request: { case: 'requestTxn', value: of } })),
          },
        ]),
  )
  const ops = fc.array(op, { maxLength: 5 })
  return fc.record({ compare: fc.array(compare, { maxLength: 3 }), success: ops, failure: ops })
}

const watchRequest = fc.oneof(
  { weight: 1, arbitrary: fc.constant({}) },
  {
    weight: 6,
    arbitrary: fc.record({
      requestUnion: fc.record({
        case: fc.constant('createRequest'),
        value: fc.record({
          key,
          rangeEnd,
          startRevision: int64,
          progressNotify: flag,
          filters: fc.array(enumeration(2), { maxLength: 3 }),
          prevKv: flag,
          watchId: int64,
          fragment: flag,
        }),
      }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      requestUnion: fc.record({ case: fc.constant('cancelRequest'), value: fc.record({ watchId: int64 }) }),
    }),
  },
  { weight: 2, arbitrary: fc.constant({ requestUnion: { case: 'progressRequest', value: {} } }) },
)

const url = fc.oneof(
  fc.constantFrom('http://127.0.0.1:1', 'https://127.0.0.1:2', 'unix://x', 'http://[::1]:x', 'nonsense', ''),
  fc.webUrl(),
)
const permission = fc.option(fc.record({ permType: enumeration(3), key, rangeEnd }), { nil: undefined })
const leaderKey = fc.option(fc.record({ name: key, key, rev: int64, lease: leaseId }), { nil: undefined })
const nothing = fc.constant({})

const count = fc.constantFrom(0, 1, 3, 2 ** 32 - 1)
const pattern = fc.constantFrom('', 'a', '(', '^$', '\\', '(?<=.)\\0*', '('.repeat(499) + ')'.repeat(499))
const editRequest = fc.record({
  digest: fc.constantFrom('', 'wrong'),
  edit: fc.oneof(
    fc.constant(undefined),
    fc.record({
      case: fc.constant('revert'),
      value: fc.record({
        key,
        prefix: flag,
        revision: int64,
        batched: flag,
        from: key,
        undo: flag,
        includeLeased: flag,
        readableOnly: flag,
      }),
    }),
    fc.record({
      case: fc.constantFrom('copy', 'rename'),
      value: fc.record({ from: key, to: key, prefix: flag, batched: flag, start: key }),
    }),
    fc.record({
      case: fc.constant('import'),
      value: fc.record({ entries: fc.array(fc.record({ key }), { maxLength: 3 }) }),
    }),
  ),
})

/** Every served method. A test compares this list with the services, so that none is missed. */
export const fuzzedMethods: readonly FuzzedMethod[] = [
  { method: KvService.methods.range, message: rangeRequest, weight: 5 },
  { method: KvService.methods.rangeStream, message: rangeRequest },
  { method: KvService.methods.put, message: putRequest, weight: 16 },
  { method: KvService.methods.deleteRange, message: deleteRequest, weight: 5 },
  { method: KvService.methods.txn, message: txnRequest(3), weight: 16 },
  { method: KvService.methods.compact, message: fc.record({ revision: int64, physical: flag }), weight: 3 },
  { method: WatchService.methods.watch, message: watchRequest, waits: true, weight: 5 },
  { method: LeaseService.methods.leaseGrant, message: fc.record({ ttl: int64, id: leaseId }), weight: 5 },
  { method: LeaseService.methods.leaseRevoke, message: fc.record({ id: leaseId }) },
  { method: LeaseService.methods.leaseKeepAlive, message: fc.record({ id: leaseId }), waits: true },
  { method: LeaseService.methods.leaseTimeToLive, message: fc.record({ id: leaseId, keys: flag }) },
  { method: LeaseService.methods.leaseLeases, message: nothing },
  {
    method: ClusterService.methods.memberAdd,
    message: fc.record({ peerUrls: fc.array(url, { maxLength: 2 }), isLearner: fc.constant(true) }),
  },
  { method: ClusterService.methods.memberRemove, message: fc.record({ id: unknownId }) },
  {
    method: ClusterService.methods.memberUpdate,
    message: fc.record({ id: unknownId, peerUrls: fc.array(url, { maxLength: 2 }) }),
  },
  { method: ClusterService.methods.memberList, message: fc.record({ linearizable: flag }) },
  { method: ClusterService.methods.memberPromote, message: fc.record({ id: unknownId }) },
  {
    method: MaintenanceService.methods.alarm,
    message: fc.record({ action: enumeration(3), memberId: unknownId, alarm: enumeration(3) }),
    weight: 1,
  },
  {
    method: ExplorerService.methods.tree,
    message: fc.record({ prefix: key, from: key, limit: count, revision: int64, deleted: flag }),
  },
  {
    method: ExplorerService.methods.search,
    message: fc.record({ pattern, regex: flag, target: enumeration(3), prefix: key, limit: count, deleted: flag }),
    weight: 1,
  },
  {
    method: ExplorerService.methods.weigh,
    message: fc.record({
      prefix: key,
      depth: count,
      limit: count,
      order: enumeration(5),
      seconds: count,
      withSample: flag,
    }),
  },
  { method: ExplorerService.methods.history, message: fc.record({ key, before: int64, limit: count }) },
  {
    method: ExplorerService.methods.changes,
    message: fc.record({ prefix: key, seconds: count, before: int64, limit: count, deletesOnly: flag, untilMs: int64 }),
  },
  { method: ExplorerService.methods.locks, message: fc.record({ prefix: key }) },
  { method: ExplorerService.methods.preview, message: editRequest },
  { method: ExplorerService.methods.apply, message: editRequest },
  { method: ClientsService.methods.clientList, message: fc.record({ limit: count }) },
  // These ids match no connection, so the fuzzer does not disconnect itself.
  {
    method: ClientsService.methods.clientDisconnect,
    message: fc.record({ client: fc.constantFrom('', 'x', 'cert:x'), blockSeconds: count }),
  },
  { method: ClientsService.methods.authors, message: fc.record({ revisions: fc.array(int64) }) },
  {
    method: QuotasService.methods.quotaSet,
    message: fc.record({ prefix: key, limits: fc.record({ bytes: int64, keys: int64, writeBytesPerSecond: int64 }) }),
    weight: 1,
  },
  { method: QuotasService.methods.quotaList, message: fc.record({ prefix: key, serializable: flag }), weight: 1 },
  { method: QuotasService.methods.quotaRemove, message: fc.record({ prefix: key }) },
  { method: DiagnosticsService.methods.memberReports, message: nothing },
  { method: MaintenanceService.methods.status, message: nothing },
  { method: MaintenanceService.methods.defragment, message: nothing },
  { method: MaintenanceService.methods.hash, message: nothing },
  { method: MaintenanceService.methods.hashKv, message: fc.record({ revision: int64 }) },
  { method: MaintenanceService.methods.snapshot, message: nothing },
  { method: MaintenanceService.methods.moveLeader, message: fc.record({ targetId: unknownId }) },
  {
    method: MaintenanceService.methods.downgrade,
    message: fc.record({
      action: enumeration(3),
      version: fc.oneof(fc.constantFrom('3.6', '3.5', '3.7', '', 'x'), text),
    }),
  },
  { method: AuthService.methods.authEnable, message: nothing },
  { method: AuthService.methods.authDisable, message: nothing },
  { method: AuthService.methods.authStatus, message: nothing },
  { method: AuthService.methods.authenticate, message: fc.record({ name: text, password: text }) },
  {
    method: AuthService.methods.userAdd,
    message: fc.record({
      name: text,
      password: text,
      options: fc.option(fc.record({ noPassword: flag }), { nil: undefined }),
      hashedPassword: text,
    }),
  },
  { method: AuthService.methods.userGet, message: fc.record({ name: text }) },
  { method: AuthService.methods.userList, message: nothing },
  { method: AuthService.methods.userDelete, message: fc.record({ name: text }) },
  {
    method: AuthService.methods.userChangePassword,
    message: fc.record({ name: text, password: text, hashedPassword: text }),
  },
  { method: AuthService.methods.userGrantRole, message: fc.record({ user: text, role: text }) },
  { method: AuthService.methods.userRevokeRole, message: fc.record({ name: text, role: text }) },
  { method: AuthService.methods.roleAdd, message: fc.record({ name: text }) },
  { method: AuthService.methods.roleGet, message: fc.record({ role: text }) },
  { method: AuthService.methods.roleList, message: nothing },
  { method: AuthService.methods.roleDelete, message: fc.record({ role: text }) },
  { method: AuthService.methods.roleGrantPermission, message: fc.record({ name: text, perm: permission }) },
  { method: AuthService.methods.roleRevokePermission, message: fc.record({ role: text, key, rangeEnd }) },
  { method: LockService.methods.lock, message: fc.record({ name: key, lease: leaseId }), waits: true },
  { method: LockService.methods.unlock, message: fc.record({ key }) },
  { method: ElectionService.methods.campaign, message: fc.record({ name: key, lease: leaseId, value }), waits: true },
  { method: ElectionService.methods.proclaim, message: fc.record({ leader: leaderKey, value }) },
  { method: ElectionService.methods.leader, message: fc.record({ name: key }) },
  { method: ElectionService.methods.observe, message: fc.record({ name: key }), waits: true },
  { method: ElectionService.methods.resign, message: fc.record({ leader: leaderKey }) },
  { method: HealthService.methods.check, message: fc.record({ service: text }) },
  { method: HealthService.methods.watch, message: fc.record({ service: text }), waits: true },
]
