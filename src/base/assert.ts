/** Assertions stay on in production, because a crash does far less harm than continuing with corrupt state. */

/** A bug in Keelson: an impossible state was reached. It stops the member and must not be caught to continue. */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant'
}

/** Throws `BrokenInvariant` unless `condition` holds. `a` and `b` are added to the message to help debug the crash. */
export function assert(condition: boolean, claim: string, a?: unknown, b?: unknown): asserts condition {
  if (!condition) throw invariantError(claim, a, b)
}

/** Marks the end of an exhaustive `switch` over a union, so that the compiler reports unhandled cases. */
export function unreachable(value: never, what = 'unhandled case'): never {
  throw invariantError(what, value)
}

/** Returns `value`, asserting that it is neither undefined nor null. */
export function defined<T>(value: T | undefined | null, claim: string, a?: unknown): T {
  if (value === undefined || value === null) throw invariantError(claim, a)
  return value
}

/** Raises a fatal error as an uncaught exception, for code in which `throw` would be caught or skip cleanup. */
export function throwToProcess(error: unknown): void {
  queueMicrotask(() => {
    throw error
  })
}

let verifying = process.env['KEELSON_VERIFY'] === '1'

/** Enables or disables the expensive checks. They are on in tests and simulation, and off in production. */
export function setExpensiveChecks(on: boolean): void {
  verifying = on
}

/** Runs an expensive check, such as a walk of a whole structure, only if verification is enabled. */
export function verify(check: () => void): void {
  if (verifying) check()
}

function invariantError(claim: string, a?: unknown, b?: unknown): BrokenInvariant {
  const details = [a, b].filter((value) => value !== undefined).map(show)
  return new BrokenInvariant(details.length === 0 ? claim : `${claim} (${details.join(', ')})`)
}

function show(value: unknown): string {
  if (typeof value === 'object' && value !== null) {
    return JSON.stringify(value, (_, inner) => (typeof inner === 'bigint' ? inner.toString() : inner)).slice(0, 500)
  }
  return String(value)
}
