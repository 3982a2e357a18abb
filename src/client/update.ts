/** Read-modify-write of one key, as a compare-and-swap loop. */
import { realClock, sleep } from '../platform/io/clock.ts'
import { checkArgument, must } from './arguments.ts'
import type { Bytes } from './keys.ts'
import type { Kv } from './kv.ts'
import type { CallOptions } from './options.ts'
import { retryDelayMs } from './retry.ts'
import { compare, op } from './txn.ts'
import { decodeString } from './values.ts'

/** Computes the next value of a key. `current` is undefined if the key does not exist. */
export type Updater = (current: string | undefined) => string | Promise<string>

/** Retries only after a conflict. After any other error the write may have been applied, and must not be repeated. */
export async function update(kv: Kv, key: Bytes, updater: Updater, options: CallOptions): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const [current] = (await kv.get(key, options)).kvs
    const next = await updater(current && decodeString(current))
    checkArgument('the result of the update function', next, must.string)
    const unchanged = compare.modRevision(key, '=', current?.modRevision ?? 0)
    const write = op.put(key, next, { ignoreLease: current !== undefined })
    // A repeated transaction would conflict with its own first attempt, and the update would then be applied twice.
    const once = { ...options, idempotent: false }
    if ((await kv.txn({ compare: [unchanged], success: [write] }, once)).succeeded) return next
    await sleep(realClock, retryDelayMs(attempt), options.signal)
  }
}
