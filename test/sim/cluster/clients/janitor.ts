/**
 * Responds to a NOSPACE alarm as docs/guides/operations.md describes, by deleting and compacting. The members must
 * clear the alarm themselves.
 */
import type { World } from '../world.ts'
import { Client, kv, maintenance } from './client.ts'
import { withPrefix } from './key-ranges.ts'

export function runJanitor(world: World): Promise<void> {
  const client = new Client(world, 'janitor')
  return client.repeat(() => freeSpaceOnAlarm(client), 1_000)
}

/** @returns true if there was no alarm */
export async function freeSpaceOnAlarm(client: Client): Promise<boolean> {
  if ((await client.call(maintenance.alarm, {})).alarms.length === 0) return true
  const { dbSizeInUse, dbSizeQuota } = await client.call(maintenance.status, {})
  // Another compaction would hide that a member missed the previous one.
  if (dbSizeInUse <= 0.9 * dbSizeQuota && client.world.replicas.compactRevision > client.world.firstRevision)
    return false
  const { header } = await client.call(kv.deleteRange, withPrefix('churn/'))
  await client.call(kv.compact, { revision: header?.revision ?? 0 })
  client.world.runLog.count('compactions under an alarm')
  return false
}
