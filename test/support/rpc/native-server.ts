/** The native host with real timers and a no-op observer. */

import type { HostedService, Timers } from '../../../src/protocols/api/calls/service.ts'
import type { GrpcHostOptions } from '../../../src/protocols/rpc/host-options.ts'
import { NativeHost } from '../../../src/protocols/rpc/native-host.ts'
import { noopObserver, silentLog } from '../fakes/api.ts'

export const realTimers: Timers = {
  nowMs: () => performance.now(),
  random: Math.random,
  after: (delayMs, callback) => {
    const handle = setTimeout(callback, delayMs).unref()
    return { cancel: () => clearTimeout(handle) }
  },
}

/** Default options for either gRPC host. */
export function hostOptions(
  services: readonly HostedService[],
  changed: Partial<GrpcHostOptions> = {},
): GrpcHostOptions {
  return {
    services,
    timers: realTimers,
    observer: noopObserver,
    log: silentLog,
    maxRequestBytes: 1_572_864,
    maxConcurrentStreams: 2 ** 32 - 1,
    keepaliveTimeMs: 7_200_000,
    keepaliveTimeoutMs: 20_000,
    ...changed,
  }
}

export function startNativeHost(services: readonly HostedService[], changed?: Partial<GrpcHostOptions>): NativeHost {
  return new NativeHost(hostOptions(services, changed))
}
