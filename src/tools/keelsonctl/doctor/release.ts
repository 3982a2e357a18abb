/** The checks of a Kubernetes release. They import the Kubernetes client lazily, because it takes long to load. */
import type { Finding } from '../../../operations/doctor/finding.ts'
import { toFindings } from '../kubernetes/restore/health.ts'
import type { Session } from '../shared/session.ts'

/** Returns no finding outside Kubernetes, where there is no controller and nothing records how a cluster is backed up. */
export async function checkRelease(session: Session): Promise<Finding[]> {
  const statefulSet = (await session.deployment())?.statefulSet
  if (statefulSet === undefined) return []
  const { checkController } = await import('./controller.ts')
  const { readBackupHealth } = await import('../kubernetes/restore/read-health.ts')
  const release = { namespace: await session.namespace(), statefulSet }
  const [conditions, backups] = await Promise.all([checkController(release), readBackupHealth(release)])
  // The controller's messages advise commands, but the controller does not know this user's context.
  const qualified = conditions.map((each) => ({ ...each, finding: session.qualify(each.finding) }))
  return [...qualified, ...toFindings(backups, Date.now())]
}
