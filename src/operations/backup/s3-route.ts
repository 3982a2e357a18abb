/** Finds out which of a target's two routes the service accepts. See `s3-target.ts`. */
import { NoSuchKey, S3ServiceException } from '@aws-sdk/client-s3'
import { errorCode } from '../../platform/io/files.ts'
import type { Route, S3Target } from './s3-target.ts'

export class RouteChoice {
  /** The SDK reads it for each request. */
  current: Route
  /** Undefined once the service has accepted a route. */
  #other: Route | undefined
  /** Until then, requests wait for each other, because they share `current`. Never rejects. */
  #queue: Promise<unknown> = Promise.resolve()

  constructor({ route, alternative }: S3Target) {
    this.current = route
    this.#other = alternative
  }

  /** @param send must be repeatable. A rejected request has had no effect */
  send<T>(send: () => Promise<T>): Promise<T> {
    if (this.#other === undefined) return send()
    const sent = this.#queue.then(() => this.#tryBoth(send))
    // The caller gets the error.
    this.#queue = sent.catch(() => undefined)
    return sent
  }

  async #tryBoth<T>(send: () => Promise<T>): Promise<T> {
    const first = this.current
    const other = this.#other
    if (other === undefined) return send()
    // A service that expects the bucket in the host name may respond with 404 to every request that has it in the path.
    const isMissing = (error: unknown): boolean =>
      error instanceof NoSuchKey || (isNotFound(error) && first.isPathStyle === other.isPathStyle)
    try {
      return await this.#settle(send, isMissing)
    } catch (rejection) {
      if (this.#other === undefined || !isRejection(rejection)) throw rejection
      this.current = other
      return await this.#settle(send, (error) => isNotFound(error) && !isNotFound(rejection)).catch(
        (error: unknown) => {
          if (this.#other === undefined) throw error
          this.current = first
          // If only the region or the host name was wrong, the second error names the real problem, such as the key.
          const isAboutRoute = rejection instanceof S3ServiceException ? rejectsRegion(rejection) : true
          throw isAboutRoute && error instanceof S3ServiceException ? error : rejection
        },
      )
    }
  }

  /** Keeps the current route for good if the service has processed the request, even if it has found no object. */
  async #settle<T>(send: () => Promise<T>, wasProcessed: (error: unknown) => boolean): Promise<T> {
    try {
      const result = await send()
      this.#other = undefined
      return result
    } catch (error) {
      if (wasProcessed(error)) this.#other = undefined
      throw error
    }
  }
}

function statusOf(error: unknown): number {
  return (error as Partial<S3ServiceException>).$metadata?.httpStatusCode ?? 0
}

function isNotFound(error: unknown): boolean {
  return statusOf(error) === 404
}

/**
 * Services differ in their codes for a wrong region or addressing style, and the response to a HEAD has none. If only the buckets
 * have host names, the endpoint's own name may lack an address or a certificate.
 */
function isRejection(error: unknown): boolean {
  const isUnknownHost = ['ENOTFOUND', 'ERR_TLS_CERT_ALTNAME_INVALID'].includes(errorCode(error) ?? '')
  return isUnknownHost || [301, 400, 401, 403, 404, 405].includes(statusOf(error))
}

export function rejectsRegion({ name }: S3ServiceException): boolean {
  return /AuthorizationHeaderMalformed|Region/.test(name)
}
