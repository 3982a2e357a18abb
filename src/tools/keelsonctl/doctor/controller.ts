/** Reads what the controller has reported about a release. It needs only the API server. */
import { AppsV1Api, CoordinationV1Api, CoreV1Api } from '@kubernetes/client-node'
import { errorMessage } from '../../../base/error-message.ts'
import { leaseSuffix, membershipSuffix, parseStatus } from '../../../kubernetes/controller/model/membership-map.ts'
import { clusterFinding, type Finding } from '../../../operations/doctor/finding.ts'
import { formatSeconds } from '../../../platform/command-line/progress.ts'
import { unlessMissing } from '../kubernetes/namespace.ts'
import type { ReleaseName } from '../kubernetes/restore/targets.ts'
import { judgeConditions } from './conditions.ts'

/** Another controller takes a Lease that has expired within this time. */
const failoverSeconds = 60

/** A failure to read is a note, so that a missing permission does not hide the rest of a report. */
export function checkController(release: ReleaseName): Promise<Finding[]> {
  return readFindings(release).catch((error: unknown) => [
    clusterFinding('controller', 'note', `not known: ${errorMessage(error).replaceAll('\n', '. ')}`),
  ])
}

async function readFindings({ namespace, statefulSet }: ReleaseName): Promise<Finding[]> {
  const name = `${statefulSet}${leaseSuffix}`
  // A list needs no permission beyond that of `k8s status`.
  const { items } = await namespace.call(CoreV1Api, { verb: 'list', resource: 'configmaps' }, (core, namespace) =>
    core.listNamespacedConfigMap({ namespace, fieldSelector: `metadata.name=${statefulSet}${membershipSuffix}` }),
  )
  const status = parseStatus(items[0]?.data)
  if (status === undefined) return []
  const lease = await unlessMissing(
    namespace.call(CoordinationV1Api, { verb: 'get', resource: 'leases', name }, (leases, namespace) =>
      leases.readNamespacedLease({ namespace, name }),
    ),
  )
  const { renewTime, leaseDurationSeconds = 0 } = lease?.spec ?? {}
  const idleSeconds = renewTime && Math.floor((Date.now() - new Date(renewTime).getTime()) / 1000)
  if (idleSeconds !== undefined && idleSeconds < leaseDurationSeconds + failoverSeconds)
    return judgeConditions(status.conditions, Date.now())
  // The status and the Lease stay when the controller is disabled.
  const deployment = await unlessMissing(
    namespace.call(AppsV1Api, { verb: 'get', resource: 'deployments', name }, (apps, namespace) =>
      apps.readNamespacedDeployment({ namespace, name }),
    ),
  )
  if (deployment === undefined) return []
  const finding = `no controller has been active${idleSeconds === undefined ? '' : ` for ${formatSeconds(idleSeconds)}`}, so the conditions are not known`
  return [clusterFinding('controller', 'warning', finding, 'see docs/runbooks.md#controller-down')]
}
