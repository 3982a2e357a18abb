/** Read-modify-write of one key. */
import { checkArgument, must } from './arguments.ts'
import type { Bytes } from './keys.ts'
import type { Kv } from './kv.ts'
import type { CallOptions } from './options.ts'
import { type Transaction, transact } from './transaction.ts'

/** Computes the next value of a key. `current` is undefined if the key does not exist. */
export type Updater = (current: string | undefined) => string | Promise<string>

export function update(kv: Kv, key: Bytes, updater: Updater, options: CallOptions): Promise<string> {
  const replace = async (transaction: Transaction): Promise<string> => {
    const current = await transaction.get(key)
    const next = checkArgument('the result of the update function', await updater(current), must.string)
    transaction.put(key, next, { ignoreLease: current !== undefined })
    return next
  }
  return transact(kv, replace, options)
}
