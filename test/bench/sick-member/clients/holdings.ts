/** What an application holds through a fault: watches, leases and places in a queue. `store` is a connection to a healthy member. */
import { methods, type TestClient } from '../../../support/client.ts'
import type { Task } from './driver.ts'
import type { Fate } from './outcome.ts'
import type { WaiterKind } from './protocol.ts'

export interface Holding {
  readonly task: Task
  /** Polled before the fault. */
  isEstablished(store: TestClient): Promise<boolean>
  /** Makes the change that the application must notice after the fault. */
  trigger?(store: TestClient): Promise<unknown>
  /** Releases what the application waits for. Called once its calls work again. */
  release?(store: TestClient): Promise<unknown>
  /** Polled after `trigger`. An unsettled fate counts if it is the last one. */
  inspect(store: TestClient): Promise<Fate & { readonly isSettled: boolean }>
}

const kept = { state: 'kept', isSettled: true } as const
const holderTtlSeconds = 3600

function lost({ end, lastError }: Task, symptom: string) {
  const reason = lastError === undefined ? symptom : `${symptom}: ${lastError}`
  return { state: 'lost', reason, isSettled: end !== undefined } as const
}

export function trackWatch(key: string, task: Task): Holding {
  return {
    task,
    isEstablished: async (store) => {
      if (task.lastEvent === undefined) await store.put(key, 'before')
      return task.lastEvent !== undefined
    },
    trigger: (store) => store.put(key, 'after'),
    inspect: async () => {
      if (task.hasUnrequested) return { state: 'unrequested', reason: 'a response without events', isSettled: true }
      if (task.end !== undefined) return lost(task, 'ended')
      return task.lastEvent === 'after' ? kept : lost(task, 'silent')
    },
  }
}

/** A lease is kept once it is renewed after the fault. */
export function trackLease(key: string, task: Task): Holding {
  let id = 0n
  let previous: { readonly ttl: number; readonly term: number } | undefined
  let isRenewed = false
  return {
    task,
    isEstablished: async (store) => {
      id = (await store.call(methods.range, { key })).kvs[0]?.lease ?? 0n
      return id !== 0n
    },
    inspect: async (store) => {
      if (task.end !== undefined) return lost(task, 'given up')
      const response = await store.call(methods.leaseTimeToLive, { id })
      const ttl = Number(response.ttl)
      const term = Number(response.header?.raftTerm)
      if (ttl < 0) return { ...lost(task, 'expired'), isSettled: true }
      // A new leader also raises the remaining time.
      isRenewed ||= term === previous?.term && ttl > previous.ttl
      previous = { ttl, term }
      return isRenewed ? kept : lost(task, 'not renewed')
    },
  }
}

/** Takes the lock or the leadership, and then starts the waiter. */
export async function trackWaiter(
  store: TestClient,
  kind: WaiterKind,
  name: string,
  start: () => Task,
): Promise<Holding> {
  const hasQueue = kind !== 'key-lock'
  const holder = { key: hasQueue ? `${name}/holder` : `/locks/${name}` }
  const range = hasQueue ? { key: `${name}/`, rangeEnd: `${name}0` } : holder
  const countKeys = async (at: TestClient): Promise<number> => (await at.call(methods.range, range)).kvs.length
  const { id: lease } = await store.call(methods.leaseGrant, { ttl: holderTtlSeconds })
  await store.call(methods.put, { ...holder, lease })
  const task = start()
  let wasEarly: boolean | undefined
  return {
    task,
    isEstablished: async (at) => !hasQueue || (await countKeys(at)) === 2,
    release: (at) => {
      wasEarly = task.end?.kind === 'done'
      return at.call(methods.deleteRange, holder)
    },
    inspect: async (at) => {
      const isDone = task.end?.kind === 'done'
      if (wasEarly ?? isDone) return lost(task, 'acquired before the release')
      if (task.end === undefined) return lost(task, 'still waiting')
      const hasKey = (await countKeys(at)) > (wasEarly === undefined ? 1 : 0)
      if (isDone) return hasKey ? kept : lost(task, 'acquired without a key')
      return { ...lost(task, 'failed'), state: hasKey ? 'blocking' : 'lost' }
    },
  }
}
