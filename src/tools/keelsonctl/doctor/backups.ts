import type { Finding } from '../../../operations/doctor/finding.ts'
import { toFindings } from '../restore/health.ts'
import type { Session } from '../shared/session.ts'

/** Returns no finding outside Kubernetes, where nothing records how a cluster is backed up. */
export async function checkBackups(session: Session): Promise<Finding[]> {
  const statefulSet = (await session.deployment())?.statefulSet
  if (statefulSet === undefined) return []
  // Imported lazily, because the Kubernetes client takes long to load.
  const { readBackupHealth } = await import('../restore/read-health.ts')
  return toFindings(await readBackupHealth({ namespace: await session.namespace(), statefulSet }), Date.now())
}
