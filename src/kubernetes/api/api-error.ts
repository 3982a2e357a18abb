/** Error responses of the API server. */

export class ApiError extends Error {
  readonly code: number
  /** The API server's own explanation. */
  readonly detail: string
  /** Set if the response asks the client to retry later. */
  readonly retryAfterMs: number | undefined
  /** The machine-readable reasons in the response's `details.causes`. */
  readonly causes: readonly unknown[]

  constructor(code: number, detail: string, retryAfterMs?: number, causes: readonly unknown[] = []) {
    super(`the API server responded with ${code}: ${detail}`)
    this.code = code
    this.detail = detail
    this.retryAfterMs = retryAfterMs
    this.causes = causes
  }
}

export interface ErrorResponse {
  readonly code: number
  readonly body: string
  readonly retryAfter?: string | undefined
}

/** A misconfigured proxy must not be able to stop the controller for hours. */
const retryAfterMaxMs = 300_000

export function toApiError(response: ErrorResponse, wallMs: number): ApiError {
  const { detail, causes } = readStatus(response.body)
  return new ApiError(response.code, detail, retryAfterMs(response, wallMs), causes)
}

/** The API server sends seconds; a proxy may send an HTTP date. */
function retryAfterMs({ code, retryAfter: value }: ErrorResponse, wallMs: number): number | undefined {
  if (value === undefined || (code !== 429 && code < 500)) return undefined
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1000 : value.endsWith('GMT') ? Date.parse(value) - wallMs : NaN
  return Number.isNaN(delayMs) ? undefined : Math.min(Math.max(delayMs, 0), retryAfterMaxMs)
}

/** The API server responds with a Status object, but a proxy in front of it may respond with anything. */
function readStatus(body: string): Pick<ApiError, 'detail' | 'causes'> {
  const excerpt = body.slice(0, 200)
  try {
    const status = JSON.parse(body) as { message?: string; details?: { causes?: { reason?: unknown }[] } } | null
    return { detail: status?.message ?? excerpt, causes: status?.details?.causes?.map(({ reason }) => reason) ?? [] }
  } catch {
    return { detail: excerpt, causes: [] }
  }
}

/** Awaits `call`. Returns undefined instead of throwing if the API server responds with one of `codes`. */
export async function ignoreStatus<T>(codes: readonly number[], call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (error instanceof ApiError && codes.includes(error.code)) return undefined
    throw error
  }
}

/** Returns true if the write succeeds, and false on a conflict: another client updated or created the object first. */
export async function succeedsUnlessConflict(call: Promise<unknown>): Promise<boolean> {
  return (await ignoreStatus([409], call)) !== undefined
}
