/** What `keelson gateway start` and `keelson grpc-proxy start` share: the command type and startup helpers. */

import { type Address, parseTcpAddress } from '../../base/address.ts'
import { ExitCode, Failure } from '../../platform/command-line/failure.ts'
import type { FlagSpecs, FlagValues } from '../../platform/command-line/flags.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Timers } from '../../protocols/api/calls/service.ts'

export interface ProxyCommandDefinition<F extends FlagSpecs> {
  readonly summary: string
  readonly flags: F
  /**
   * Starts the proxy. Resolves, once it is serving, with a function that stops it.
   * @throws Failure for invalid flags, Error if the proxy cannot start
   */
  start(flags: FlagValues<F>, logger: Logger): Promise<() => Promise<void>>
}

export type ProxyCommand = ProxyCommandDefinition<FlagSpecs>

/** Type-checks `start` against the command's own flags, then erases the flag types. */
export function proxyCommand<const F extends FlagSpecs>(definition: ProxyCommandDefinition<F>): ProxyCommand {
  // Safe, because `start` only receives values parsed from this definition's flags.
  return definition as unknown as ProxyCommand
}

export const timers: Timers = {
  nowMs: () => realClock.monotonicMs(),
  after: (delayMs, callback) => realClock.setTimer(delayMs, callback),
  random: () => realEntropy.below(2 ** 32) / 2 ** 32,
}

export function startupFailure(message: string, options?: ErrorOptions): Failure {
  return new Failure(ExitCode.Error, message, options)
}

/**
 * @param defaultHost replaces a missing host
 * @param problem the prefix of the error message
 * @throws Failure
 */
export function parseHostPort(text: string, defaultHost: string, problem: string): Omit<Address, 'path'> {
  try {
    const { scheme, host, port } = parseTcpAddress(text, { ignorePath: true })
    return { scheme, host: host || defaultHost, port }
  } catch (cause) {
    throw startupFailure(`${problem}: want [HOST]:PORT or http://HOST:PORT`, { cause })
  }
}
