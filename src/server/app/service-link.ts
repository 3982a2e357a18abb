import { clientsPeerCalls } from '../../protocols/activity/clients-service.ts'
import type { Config } from '../config/config.ts'
import type { Host, HostOptions } from '../member/host.ts'
import { accessCalls } from './access-calls.ts'
import type { Activity } from './activity.ts'
import { consoleCalls } from './console-mount.ts'
import type { Handlers } from './handlers.ts'
import type { Listeners } from './listeners.ts'

/** An open member, and the parts through which clients reach it. */
export interface ServedMember {
  readonly host: Host
  readonly activity: Activity
  readonly handlers: Handlers
  readonly listeners: Listeners
}

/**
 * Carries a member's calls to its services, which need the open member and are therefore built after it. A member that waits
 * for a repair serves its peers before then. Until `connect`, its events are dropped, and its peers' calls fail with `Stopped`.
 */
export class ServiceLink {
  #served: ServedMember | undefined

  connect(served: ServedMember): void {
    this.#served = served
  }

  /** Returns `options` with the callbacks and peer calls that lead to the services. */
  addTo(options: Omit<HostOptions, 'onReplaced'>, { managed, bcryptCost }: Config): HostOptions {
    return {
      ...options,
      onReplaced: () => this.#served?.handlers.services.onSnapshotInstall(),
      onStatus: (status, condition) => {
        options.onStatus?.(status, condition)
        this.#served?.listeners.onCondition(condition)
      },
      serviceCalls: {
        ...consoleCalls(() => this.#served?.handlers.console),
        ...clientsPeerCalls(() => this.#served?.activity.memberClients),
      },
      accessCalls: !managed
        ? undefined
        : accessCalls({
            signing: { secret: options.peerSecret, wallMs: () => options.clock.wallMs() },
            bcryptCost,
            member: () => this.#served?.host.running,
            recording: () => this.#served?.activity.recording('internal'),
          }),
    }
  }

  interruptStreams(): void {
    this.#served?.handlers.services.interrupt()
  }

  async stopActivity(): Promise<void> {
    await this.#served?.activity.stop()
  }
}
