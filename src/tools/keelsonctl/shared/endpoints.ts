/** Support for commands that query each endpoint individually. */

import { bool } from '../../../platform/command-line/flags.ts'
import { formatGoDuration } from '../../../platform/command-line/go-values.ts'
import type { Session } from './session.ts'

export const clusterFlag = { cluster: bool('use all endpoints from the cluster member list instead of --endpoints') }

/** Returns the endpoints to query: the given ones, or with `--cluster` the client URLs of all members. */
export async function resolveTargetEndpoints(session: Session, cluster: boolean): Promise<readonly string[]> {
  if (!cluster) return session.endpoints()
  const { members } = await (await session.client()).cluster.list()
  return members.flatMap(({ clientUrls }) => clientUrls)
}

/** Formats the time since `startMs` as a Go duration, with microsecond precision. */
export function formatElapsed(startMs: number): string {
  return formatGoDuration(Math.round((performance.now() - startMs) * 1000) / 1000)
}
