/**
 * A work queue to copy and adapt. With the separate package, import from 'keelson-client' instead.
 *
 *   NAME/jobs/ID      the payload of a job that has not finished
 *   NAME/claims/ID    the worker that runs the job. The key has that worker's lease, so it disappears if the worker dies
 *   NAME/results/ID   the outcome of a finished job, until the application deletes it
 *
 * Jobs start in the order in which they were added. A job gets exactly one result, but it runs again if its worker loses
 * the claim, so its other effects must be safe to repeat. Each claim sorts the waiting jobs, which suits thousands of them.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isTransient, WatchCanceled } from 'keelson/client'

const retryMs = 500

export class WorkQueue {
  #store

  constructor(client, name) {
    this.#store = client.namespace(`${name}/`)
  }

  /** Returns false if the ID is already in use. Calling it again after a lost response is therefore safe. */
  add(id, payload) {
    return this.#store.transact(async (tx) => {
      const [job, result] = await Promise.all([tx.get(`jobs/${id}`), tx.get(`results/${id}`)])
      if (job !== undefined || result !== undefined) return false
      tx.putJson(`jobs/${id}`, payload)
      return true
    })
  }

  /** Waits for a job's outcome, which is `{ value }` or `{ error }`. */
  async result(id, { signal } = {}) {
    // The watch exists before the read, so no result can arrive unnoticed between the two.
    await using watch = await this.#store.watch(`results/${id}`, { without: 'deletes', signal }).ready()
    const stored = await this.#store.getJson(`results/${id}`, { signal })
    if (stored !== undefined) return stored
    for await (const { events } of watch) return JSON.parse(events[0].kv.value.toString())
    throw signal.reason
  }

  /** Runs `handler(payload, { id, signal })` for one job after another, through outages, until `signal` aborts. */
  async work(handler, { signal, ttlSeconds = 10, onError = () => {} }) {
    while (!signal.aborted) {
      try {
        // Closing the session releases its claim, even if the response to that claim was lost.
        await using session = await this.#store.session({ ttlSeconds, signal })
        const worker = { leaseId: session.leaseId, signal: AbortSignal.any([signal, session.lost]) }
        for (;;) await this.#run(await this.#waitForJob(worker), handler, worker)
      } catch (error) {
        if (signal.aborted) return
        if (!isTransient(error) && error.reason !== 'LeaseNotFound' && !(error instanceof WatchCanceled)) throw error
        onError(error)
        await sleep(retryMs)
      }
    }
  }

  async #waitForJob(worker) {
    for (;;) {
      await using watch = await this.#store.watch('', { prefix: true, signal: worker.signal }).ready()
      const job = await this.#claimOldest(worker)
      if (job !== undefined) return job
      // Any change may be a new job or a released claim.
      for await (const _ of watch) break
    }
  }

  async #claimOldest({ leaseId, signal }) {
    const { kv } = this.#store
    const claims = await kv.get('claims/', { prefix: true, countOnly: true, signal })
    const oldestFirst = { prefix: true, keysOnly: true, sortBy: 'createRevision', order: 'ascending' }
    const { kvs } = await kv.get('jobs/', { ...oldestFirst, limit: claims.count + 1, signal })
    for (const { key } of kvs) {
      const id = key.toString().slice('jobs/'.length)
      const claim = async (tx) => {
        const [payload, owner] = await Promise.all([tx.getJson(`jobs/${id}`), tx.get(`claims/${id}`)])
        if (payload === undefined || owner !== undefined) return undefined
        tx.put(`claims/${id}`, String(leaseId), { leaseId })
        return { id, payload }
      }
      const job = await this.#store.transact(claim, { signal })
      if (job !== undefined) return job
    }
    return undefined
  }

  async #run({ id, payload }, handler, { leaseId, signal }) {
    let outcome
    try {
      // The conversion is inside `try`, so that a value that is not JSON fails the job and not the worker.
      outcome = JSON.stringify({ value: await handler(payload, { id, signal }) })
    } catch (error) {
      // An interrupted job stays in the queue. A failed job does not, because it could fail on every worker.
      signal.throwIfAborted()
      outcome = JSON.stringify({ error: String(error) })
    }
    await this.#store.transact(async (tx) => {
      if ((await tx.get(`claims/${id}`)) !== String(leaseId)) return
      tx.delete(`jobs/${id}`)
      tx.delete(`claims/${id}`)
      tx.put(`results/${id}`, outcome)
    })
  }
}
