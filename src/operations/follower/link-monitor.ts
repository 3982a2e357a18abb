/**
 * Detects that the member at the end of a link has stalled, with the client's probes and rules (`client/health.ts`).
 * The client would move its calls by itself. A follower must not, because it checks the history of each new connection.
 */
import { checkLink } from '../../client/health.ts'
import { Link } from '../../client/link.ts'
import type { ClientOptions } from '../../client/options.ts'
import { ProbeToken, Survey } from '../../client/probe.ts'
import { SpareLink } from '../../client/spare-link.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'

/** A check needs 1.5 s to give up a silent member, so a stalled member is left within 2 s. */
const checkIntervalMs = 400

export interface MonitorOptions {
  readonly client: ClientOptions
  /** Returns the token for probes, without logging in. */
  readonly token: () => string | undefined
  /** The URLs of the cluster's other members. */
  readonly alternatives: () => readonly string[]
  /** True while the member is expected to stall. */
  readonly isExcused: () => boolean
  readonly signal: AbortSignal
}

/** Resolves once the link is unhealthy while another connection reaches a quorum, or once the signal aborts. */
export async function waitUntilStalled(link: Link, options: MonitorOptions): Promise<void> {
  const { client, alternatives, isExcused, signal } = options
  const token = new ProbeToken(options.token)
  for (;;) {
    await sleep(realClock, checkIntervalMs, signal)
    if (signal.aborted) return
    if (isExcused()) continue
    const opened = new Map<string, Link>()
    const open = (endpoint: string): Link => {
      const other = opened.get(endpoint) ?? new Link(endpoint, client)
      opened.set(endpoint, other)
      return other
    }
    try {
      using survey = new Survey({ token, signal, linearizable: true })
      using local = new Survey({ token, signal, linearizable: false })
      using spare = new SpareLink(survey, () => new Link(link.endpoint, client, link.usedAddresses))
      const others = { spare: () => spare.get(), others: () => alternatives().map(open) }
      const verdict = await checkLink(survey, local, link, others, () => !isExcused())
      if (verdict !== undefined && verdict.link !== link) return
    } finally {
      for (const other of opened.values()) other.close()
    }
  }
}
