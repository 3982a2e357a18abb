/** Connects to the first of several endpoints that accepts a connection. */
import { setTimeout as pause } from 'node:timers/promises'
import { errorMessage } from '../base/error-message.ts'
import { waitForLookup } from '../platform/io/dns/grpc-resolver.ts'
import { RequestError } from '../rules/errors.ts'
import { abortable } from './background.ts'
import { type ConnectionProblem, diagnoseConnection } from './diagnose-connection.ts'
import { DialError } from './errors.ts'
import type { Link } from './link.ts'
import { countedWaitMsMax, pollMs } from './probe.ts'

export interface DialOptions {
  readonly dialTimeoutMs: number
  /** A deadline on the `performance.now` clock, which applies if it is earlier than the dial timeout. */
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
  /** Aborts when the links are closed. */
  readonly closed: AbortSignal
}

/** The time limit of a DNS lookup. It equals the default timeout of one query in resolv.conf(5). */
const lookupMsMax = 5_000

/**
 * Returns the first link that is connected already. Otherwise dials all links, and returns the first to connect.
 * @param linkTo returns the link to an endpoint, which may be replaced during the wait
 * @throws RequestError DeadlineExceeded, whose cause is a DialError, or the reason of either signal
 */
export async function dial(
  endpoints: readonly string[],
  linkTo: (endpoint: string) => Link,
  options: DialOptions,
): Promise<Link> {
  const { dialTimeoutMs, deadlineMs, signal, closed } = options
  const links = endpoints.map(linkTo)
  const connected = links.find(({ isReady }) => isReady)
  if (connected !== undefined) return connected
  const limit = (ms: number): number => Math.max(0, Math.min(ms, deadlineMs - performance.now()))
  const waitMs = limit(dialTimeoutMs)
  // The dial timeout starts after the DNS lookup, which has its own limit.
  let isDone = false
  const connect = async (first: Link, at: number): Promise<Link> => {
    if (first.resolveAddress === undefined) await waitForLookup(first.address.target, limit(lookupMsMax))
    let link = first
    // The wait is counted in short steps, so that a blocked event loop does not use up the timeout.
    for (let remainingMs = dialTimeoutMs; !link.isReady;) {
      if (link.isClosed && !isDone) {
        link = linkTo(link.endpoint)
        links[at] = link
        continue
      }
      if (link.isClosed) throw new Error('the connection was closed')
      const startMs = performance.now()
      await waitForStateChange(link, limit(Math.min(remainingMs, pollMs)))
      remainingMs -= Math.min(performance.now() - startMs, countedWaitMsMax)
      if (!link.isReady && (isDone || limit(remainingMs) === 0)) throw new Error(`${link.endpoint} is not connected`)
    }
    return link
  }
  try {
    return await abortable(Promise.any(links.map(connect)), signal)
  } catch (error) {
    signal?.throwIfAborted()
    closed.throwIfAborted()
    const names = links.map(({ endpoint }) => endpoint).join(', ')
    const reasons = await diagnoseFailures(links)
    const text = `cannot connect to ${names} within ${Math.round(waitMs)} ms${formatReasons(reasons, links.length)}`
    const cause = new DialError(text, reasons.filter(({ isKnown }) => isKnown).length < links.length, { cause: error })
    throw new RequestError('DeadlineExceeded', { cause })
  } finally {
    isDone = true
  }
}

interface Diagnosis extends ConnectionProblem {
  readonly endpoint: string
}

/** Returns the reasons why the endpoints are unreachable, as far as they are known. */
async function diagnoseFailures(links: readonly Link[]): Promise<Diagnosis[]> {
  const found = await Promise.all(
    links.map(async (link) => {
      const problem = link.isClosed ? undefined : await diagnose(link)
      return problem === undefined ? [] : [{ endpoint: link.endpoint, ...problem }]
    }),
  )
  return found.flat()
}

/** Behind `resolveAddress`, a failure of the route would look like a server that closes connections. */
async function diagnose({ grpc, address, resolveAddress }: Link): Promise<ConnectionProblem | undefined> {
  const routeProblem = resolveAddress?.().then(() => undefined, errorMessage)
  // A route that is still being set up has no error to report.
  const known = routeProblem && (await Promise.race([routeProblem, pause(pollMs, undefined)]))
  return known === undefined ? diagnoseConnection(grpc, address.secure) : { reason: known, isKnown: true }
}

/** Returns a suffix for the error message. */
function formatReasons(reasons: readonly Diagnosis[], linkCount: number): string {
  const [first] = reasons
  if (first === undefined) return ''
  const allSame = reasons.length === linkCount && reasons.every(({ reason }) => reason === first.reason)
  return `: ${allSame ? first.reason : reasons.map(({ endpoint, reason }) => `${endpoint}: ${reason}`).join('; ')}`
}

/**
 * Starts to connect, and waits for at most `ms`. grpc-js's `waitForReady` would reconnect a channel that is closed during
 * the wait, and so keep the process alive.
 */
function waitForStateChange(link: Link, ms: number): Promise<unknown> {
  const channel = link.grpc.getChannel()
  channel.getConnectivityState(true)
  const state = channel.getConnectivityState(false)
  return new Promise((resolve) => channel.watchConnectivityState(state, Date.now() + Math.ceil(ms), resolve))
}
