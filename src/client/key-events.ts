/** Waits for one key to be written or deleted. */
import { outlastOutage } from './background.ts'
import { isHistoryLost } from './errors.ts'
import type { Bytes } from './keys.ts'
import type { Namespace } from './namespace.ts'

/**
 * Resolves when the key has been deleted, even across outages and compactions.
 * @param from the first revision at which the deletion may have happened
 * @throws the signal's reason
 */
export async function waitUntilDeleted(
  client: Namespace,
  key: Bytes,
  from: number,
  signal: AbortSignal,
): Promise<void> {
  let revision = from
  while (!(await waitForEvent(client, key, 'delete', revision, signal))) {
    const { header, count } = await outlastOutage(signal, () => client.kv.get(key, { countOnly: true, signal }))
    if (count === 0) return
    revision = header.revision + 1
  }
}

/**
 * Returns true at the first event of this kind, or false if the history is lost and the caller must read the key again.
 * @throws the signal's reason
 */
export async function waitForEvent(
  client: Namespace,
  key: Bytes,
  kind: 'put' | 'delete',
  from: number,
  signal: AbortSignal,
): Promise<boolean> {
  const without = kind === 'put' ? 'deletes' : 'puts'
  try {
    for await (const { events } of client.watch(key, { startRevision: from, without, signal })) {
      if (events.length > 0) return true
    }
  } catch (error) {
    if (!isHistoryLost(error)) throw error
  }
  signal.throwIfAborted()
  return false
}
