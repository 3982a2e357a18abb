/**
 * A driver runs one client library. It reads a command from each line of stdin, runs all commands concurrently, prints a line of JSON for
 * each reply, and exits when stdin closes. It leaves retries and reconnections to the library.
 */

export type Connection = 'one' | 'all' | 'service'
export type CallKind = 'put' | 'get' | 'serializable-get'
/**
 * Runs until the library gives up the watch. Only `progress-watch` and `busy-watch` request progress notifications.
 * `busy-watch` also writes to its range, and fails if it loses or repeats one of those events.
 */
export type WatchKind = 'watch' | 'leader-watch' | 'progress-watch' | 'busy-watch'
/**
 * Runs until the lock or the leadership is acquired. `lock` and `election` are the library's own queues, and the services are the server's.
 * `key-lock` has no queue: it waits until it can create the key `/locks/KEY`.
 */
export type WaiterKind = 'lock' | 'election' | 'lock-service' | 'election-service' | 'key-lock'
/** `lease` attaches the key to a new lease, and runs until the library gives up renewing it. */
export type Operation = 'connect' | 'lease' | CallKind | WatchKind | WaiterKind

export interface Command {
  readonly id: number
  readonly operation: Operation
  /** Selects the client, which `connect` creates. */
  readonly connection: Connection
  /** `host:port`, with the sick member first. */
  readonly endpoints: readonly string[]
  readonly key: string
  /** Of a lease, or of a waiter's lease. */
  readonly ttlSeconds: number
  /** Of a call. */
  readonly deadlineMs: number
}

export interface Reply {
  readonly id: number
  /**
   * `done` and `failed` end the command. An `event` has a watched value, and a `warning` an error after which the command continues.
   * `unrequested` is a response without events that has reached the application, which did not ask for progress notifications.
   */
  readonly kind: 'done' | 'failed' | 'event' | 'warning' | 'unrequested'
  readonly text: string
}

/** Begins every key, because npm's etcd3 keeps elections nowhere else. */
export const keyPrefix = 'election/'
