/** The record of one situation on one server, as `--save` stores it. Times count from the start of the fault. */
import type { CallKind, Connection } from './protocol.ts'

export const callIntervalMs = 500
export const callDeadlineMs = 5000

export interface Failure {
  readonly kind: CallKind
  readonly startMs: number
  readonly error: string
}

/**
 * From best to worst. `blocking` is a waiter that has failed, but whose key is still in the queue. `unrequested` is a watch
 * that has got a response which it did not ask for, and which crashes many applications.
 */
export const states = ['kept', 'lost', 'blocking', 'unrequested'] as const

/** What became of a watch, a lease, a waiter or a primary. */
export interface Fate {
  readonly state: (typeof states)[number]
  readonly reason?: string
}

export interface Experience {
  readonly client: string
  readonly connection: Connection
  readonly calls: number
  /** In the order in which the calls started. */
  readonly failures: readonly Failure[]
  readonly fates: Readonly<Record<string, Fate>>
}

export interface Outcome {
  readonly server: string
  readonly fault: string
  readonly seconds: number
  /** The run repeats the previous one, which had a finding. */
  readonly isRepeat?: boolean
  readonly startedAt: string
  readonly healedMs: number
  readonly observedMs: number
  /** The longest pause of the process that relays the peer links. */
  readonly relayPauseMs: number
  /** When the Service dropped the sick member. A negative time shows that the machine was overloaded before the fault. */
  readonly dropsMs: readonly number[]
  readonly experiences: readonly Experience[]
}

/** The time from which every call succeeded. */
export function recoveryMs({ failures }: Experience): number {
  const last = failures.at(-1)
  return last === undefined ? 0 : last.startMs + callIntervalMs
}

export function lossesOf({ fates }: Experience): [string, Fate][] {
  return Object.entries(fates).filter(([, { state }]) => state !== 'kept')
}

export function findExperience({ experiences }: Outcome, like: Experience): Experience | undefined {
  return experiences.find(({ client, connection }) => client === like.client && connection === like.connection)
}
