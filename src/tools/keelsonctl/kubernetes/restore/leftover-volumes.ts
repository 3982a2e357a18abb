/** The volumes that a scale-down has left. No pod mounts them, so a temporary pod lists their kept data. */
import { CoreV1Api, type V1PersistentVolumeClaim } from '@kubernetes/client-node'
import { defined } from '../../../../base/assert.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { parsePodName } from '../../../../platform/kubernetes/stateful-set-pod.ts'
import { statusCodeOf } from '../namespace.ts'
import type { LeftoverVolume } from './cleanup-plan.ts'
import { claimTemplate, findDataVolume, startReaderPod } from './reader-pod.ts'
import { keptListing } from './results.ts'
import type { Site, SiteMember } from './site.ts'

/** Shorter than for other temporary pods, because a scale-down often removes the only node that can mount a volume. */
const startTimeoutMs = 60_000
const listTimeoutMs = 90_000

/** Warns of what it cannot read, because `cleanup` deletes nothing on these volumes. */
export async function inspectLeftoverVolumes(site: Site): Promise<LeftoverVolume[]> {
  const member = defined(site.members[0], 'a release has a pod')
  const used = site.members.flatMap((each) => findDataVolume(each)?.volume.persistentVolumeClaim?.claimName ?? [])
  if (used.length === 0) return []
  const claims = selectLeftoverClaims(await listClaims(site), used)
  return Promise.all(claims.map(async (claim) => ({ claim, kept: await listKept(site, member, claim) })))
}

/**
 * Returns the names of the StatefulSet's claims that have a volume, but no pod.
 * @param used the claims of the StatefulSet's pods, which are named like the pods, with a prefix
 */
export function selectLeftoverClaims(claims: readonly V1PersistentVolumeClaim[], used: readonly string[]): string[] {
  const stems = used.flatMap((name) => parsePodName(name)?.set ?? [])
  return claims
    .filter(({ metadata, spec }) => spec?.volumeName && metadata?.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata?.name ?? '')
    .filter((name) => stems.includes(parsePodName(name)?.set ?? '') && !used.includes(name))
}

async function listClaims({ session, namespace }: Site): Promise<V1PersistentVolumeClaim[]> {
  try {
    const needs = { verb: 'list', resource: 'persistentvolumeclaims' } as const
    const { items } = await namespace.call(CoreV1Api, needs, (core, namespace) =>
      core.listNamespacedPersistentVolumeClaim({ namespace }),
    )
    return items
  } catch (error) {
    if (statusCodeOf(error) !== 403) throw error
    session.printStderr(`Warning: cannot look for volumes that a scale-down has left: ${errorMessage(error)}`)
    return []
  }
}

async function listKept(site: Site, member: SiteMember, claim: string): Promise<LeftoverVolume['kept']> {
  try {
    await using reader = await startReaderPod(site, claimTemplate(member, claim), { startTimeoutMs })
    const command = ['kept', 'list', `--data-dir=${member.dataDir}`, '--write-out=json']
    return (await reader.runner.json(keptListing, command, { timeoutMs: listTimeoutMs })).kept
  } catch (error) {
    site.signal.throwIfAborted()
    site.session.printStderr(`Warning: cannot list the kept data of ${claim}: ${errorMessage(error)}`)
    return []
  }
}
