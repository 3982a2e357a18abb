/** Assembles all of a member's services for hosting. */

import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import { HealthService } from '../../generated/grpc/health/v1/health.ts'
import { ServerReflectionService } from '../../generated/grpc/reflection/v1/reflection.ts'
import { ExplorerService } from '../../generated/keelson/explorer.ts'
import { QuotasService } from '../../generated/keelson/quota.ts'
import { ElectionService } from '../../generated/v3electionpb/v3election.ts'
import { LockService } from '../../generated/v3lockpb/v3lock.ts'
import { withMaintenanceAuth } from './calls/authorization.ts'
import { CallAdmission } from './calls/call-admission.ts'
import type { MemberPort } from './calls/member-port.ts'
import { type CallInterceptor, type HostedService, hostService, type Observer, type Timers } from './calls/service.ts'
import { type StartSpan, tracedServices } from './calls/traced.ts'
import type { ExplorerCallCounts } from './explorer/call-limiter.ts'
import { explorerHandlers } from './explorer/handlers.ts'
import type { RevisionTimes } from './explorer/revision-times.ts'
import { electionHandlers } from './locks/election.ts'
import { lockHandlers } from './locks/lock.ts'
import { LockQueue } from './locks/lock-queue.ts'
import { authHandlers } from './services/auth.ts'
import { clusterHandlers } from './services/cluster.ts'
import { Health } from './services/health.ts'
import { kvHandlers } from './services/kv.ts'
import { leaseHandlers } from './services/lease.ts'
import { maintenanceHandlers } from './services/maintenance.ts'
import { quotaHandlers } from './services/quota.ts'
import { legacyReflectionService, reflectionHandlers } from './services/reflection.ts'
import { watchHandlers } from './services/watch.ts'

export interface ServicePorts {
  readonly timers: Timers
  readonly observer: Pick<Observer, 'onClientRequest' | 'onWatchSent'>
  /** Creates the additional services that only some members have. */
  readonly extraServices?: ((interceptor: CallInterceptor) => readonly HostedService[]) | undefined
  /** Set only when tracing is enabled. */
  readonly startSpan?: StartSpan | undefined
  /** Lets the Explorer service estimate when a revision was written. */
  readonly times?: RevisionTimes
}

export interface Services {
  readonly hosted: readonly HostedService[]
  readonly explorerCalls: Readonly<ExplorerCallCounts>
  /** Sets the grpc.health.v1 status. False means that the member is up but should not receive requests. */
  setServing(serving: boolean): void
  /** Until `setServing(true)`, admits only the calls that inspect the member or save its data. */
  awaitQuorum(): void
  /**
   * Prepares for shutdown. Long-lived streams close with `server stopped` so that their clients move to another member,
   * new calls are rejected, and calls in flight continue.
   */
  stop(): void
  /** Closes all long-lived streams; their clients reconnect. */
  interrupt(): void
  /**
   * Called when a snapshot replaces the member's state. Closes the long-lived streams except watches, which continue on
   * the new state, as do the waits for a lock.
   */
  onSnapshotInstall(): void
  /** Call it when `MemberPort.outage` may have changed. Ends the streams and waits that belong at another member. */
  onOutage(): void
  /** True if, during the present outage, the connection has carried a call that needs another member. */
  isStranded(connection: object): boolean
  /** While the member rejects all writes, grpc.health.v1 reports NOT_SERVING. */
  setWritable(isWritable: boolean): void
}

export function createServices(
  backend: MemberPort,
  { timers, observer, startSpan, times, extraServices }: ServicePorts,
): Services {
  const admission = new CallAdmission(backend, timers, observer)
  const health = new Health()
  const explorerCalls = { surveys: 0, searches: 0 }
  const kv = kvHandlers(backend)
  const lease = leaseHandlers(backend)
  const lockQueue = new LockQueue(backend, timers, kv, lease)
  const reflection = reflectionHandlers(() =>
    hosted.map(({ name }) => name).filter((name) => !name.includes('.v1alpha.')),
  )
  const hosted: readonly HostedService[] = [
    hostService(KvService, kv, admission),
    hostService(WatchService, watchHandlers(backend, timers, observer, admission.watchFailover), admission),
    hostService(LeaseService, lease, admission),
    hostService(ClusterService, clusterHandlers(backend), admission),
    hostService(MaintenanceService, withMaintenanceAuth(backend, maintenanceHandlers(backend)), admission),
    hostService(AuthService, authHandlers(backend, admission), admission),
    hostService(LockService, lockHandlers(kv, lockQueue), admission),
    hostService(ElectionService, electionHandlers(backend, lockQueue), admission),
    hostService(ExplorerService, explorerHandlers({ backend, timers, times }, explorerCalls), admission),
    hostService(QuotasService, quotaHandlers(backend), admission),
    ...(extraServices?.(admission) ?? []),
    hostService(HealthService, health.handlers, admission),
    hostService(ServerReflectionService, reflection, admission),
    hostService(legacyReflectionService, reflection, admission),
  ]
  return {
    hosted: startSpan === undefined ? hosted : tracedServices(hosted, startSpan),
    explorerCalls,
    awaitQuorum: () => {
      admission.awaitsQuorum = true
    },
    setServing: (serving) => {
      if (serving) admission.awaitsQuorum = false
      health.setServing(serving)
      lockQueue.setOpen(serving)
    },
    stop: () => {
      health.setServing(false)
      lockQueue.stop()
      admission.stop()
    },
    interrupt: () => {
      admission.interrupt()
      lockQueue.interrupt()
    },
    onSnapshotInstall: () => admission.interrupt(WatchService.methods.watch.path),
    onOutage: () => {
      admission.onOutage()
      // A waiter's key may reach the head of its queue, where it blocks all others until this member returns.
      if (backend.outage?.hasServingPeer && backend.outage.stage === 'prolonged') lockQueue.interrupt()
    },
    isStranded: (connection) => admission.isStranded(connection),
    setWritable: (isWritable) => health.setServing(isWritable),
  }
}
