/** Finds out which of a target's two routes the service accepts. See `s3-target.ts`. */
import { S3ServiceException } from '@aws-sdk/client-s3'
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
    const [first, other] = [this.current, this.#other]
    try {
      return await this.#settle(send)
    } catch (rejection) {
      if (other === undefined || !isRejection(rejection)) throw rejection
      this.current = other
      return await this.#settle(send).catch((error: unknown) => {
        if (this.#other === undefined) throw error
        this.current = first
        // If only the region was wrong, the second error names the real problem, such as the key.
        throw rejectsRegion(rejection) && isRejection(error) ? error : rejection
      })
    }
  }

  /** Keeps the current route for good if the service has processed the request, even if it has found no object. */
  async #settle<T>(send: () => Promise<T>): Promise<T> {
    try {
      const result = await send()
      this.#other = undefined
      return result
    } catch (error) {
      if (error instanceof S3ServiceException && error.$metadata.httpStatusCode === 404) this.#other = undefined
      throw error
    }
  }
}

/** Services differ in their codes for a wrong region or addressing style, and the response to a HEAD has none. */
function isRejection(error: unknown): error is S3ServiceException {
  return error instanceof S3ServiceException && [301, 400, 401, 403].includes(error.$metadata.httpStatusCode ?? 0)
}

export function rejectsRegion({ name }: S3ServiceException): boolean {
  return /AuthorizationHeaderMalformed|Region/.test(name)
}
