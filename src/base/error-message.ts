/** Conversions of a caught value, which JavaScript does not guarantee to be an `Error`. */

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** The message of the error's cause if it has one. `fetch`, for example, reports only "fetch failed" itself. */
export function causeMessage(error: unknown): string {
  return errorMessage(error instanceof Error && error.cause instanceof Error ? error.cause : error)
}

/** The stack trace if there is one, otherwise the message. */
export function errorStack(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}

export function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}
