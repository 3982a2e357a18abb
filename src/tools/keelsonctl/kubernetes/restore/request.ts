/**
 * Hands a restore to the controller, and follows it. The request is in the ConfigMap that has the bootstrap record, so the
 * controller's commit and the command's withdrawal exclude each other.
 */
import { CoreV1Api } from '@kubernetes/client-node'
import { errorMessage } from '../../../../base/error-message.ts'
import {
  type MembershipStatus,
  membershipSuffix,
  parseStatus,
  readBootstrapRecord,
  readReplacedIds,
  readRestoreRequest,
  restoreRequestKey,
} from '../../../../kubernetes/controller/model/membership-map.ts'
import type { BootstrapRecord, RestoreRequest } from '../../../../kubernetes/controller/model/observed.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { realClock, sleep } from '../../../../platform/io/clock.ts'
import { isTransient, statusCodeOf } from '../namespace.ts'
import { findPods } from '../release.ts'
import type { Site } from './site.ts'

export interface ControllerState {
  readonly version: string
  readonly record: BootstrapRecord | undefined
  readonly request: RestoreRequest | undefined
  readonly replacedIds: readonly string[]
  readonly status: MembershipStatus | undefined
}

const pollMs = 1_000
/** Longer than a failover of the controller, and than the kubelet needs to restart a frozen member. */
const commitTimeoutMs = 120_000
/** After this long without progress, the command stops waiting for pods that do not start. */
const absentPodsTimeoutMs = 60_000

export async function readControllerState({ namespace, statefulSet }: Site): Promise<ControllerState> {
  const name = statefulSet + membershipSuffix
  const { data = {}, metadata } = await namespace.call(
    CoreV1Api,
    { verb: 'get', resource: 'configmaps', name },
    (core, namespace) => core.readNamespacedConfigMap({ namespace, name }),
  )
  const map = { data, version: metadata?.resourceVersion ?? '' }
  const record = readBootstrapRecord(map, { annotations: {}, start: 0 })
  return {
    version: map.version,
    record,
    request: readRestoreRequest(map),
    replacedIds: readReplacedIds(map),
    status: parseStatus(data),
  }
}

/** Writes or removes the request. Returns false, and changes nothing, unless the state is as expected. */
export async function writeRequest(
  site: Site,
  request: RestoreRequest | undefined,
  isExpected: (state: ControllerState) => boolean,
): Promise<boolean> {
  const name = site.statefulSet + membershipSuffix
  const data = { [restoreRequestKey]: request === undefined ? null : JSON.stringify(request) }
  for (;;) {
    const state = await readControllerState(site)
    if (!isExpected(state)) return false
    try {
      await site.namespace.call(CoreV1Api, { verb: 'patch', resource: 'configmaps', name }, (core, namespace) =>
        core.patchNamespacedConfigMap({
          namespace,
          name,
          body: { metadata: { resourceVersion: state.version }, data },
        }),
      )
      return true
    } catch (error) {
      if (statusCodeOf(error) !== 409) throw error
    }
  }
}

/** Prints the progress of a restore until its members serve. Withdraws a request that is not committed in time, or on Ctrl-C. */
export async function followRestore(site: Site, id: string): Promise<void> {
  const { session, signal } = site
  const startMs = realClock.monotonicMs()
  let last = { message: '', atMs: startMs }
  const report = (message: string): void => {
    if (message === last.message) return
    last = { message, atMs: realClock.monotonicMs() }
    session.printStderr(`  ${message}`)
  }
  const isFinished = async (): Promise<boolean> => {
    const { record, request, status } = await readControllerState(site)
    const condition = status?.conditions.find(({ type }) => type === 'Restoring')
    if (request?.id === id) {
      report(condition?.reason === 'RestoreRequested' ? condition.message : 'waiting for the controller')
      const givesUp = signal.aborted || realClock.monotonicMs() - startMs > commitTimeoutMs
      if (givesUp && (await writeRequest(site, undefined, (state) => state.request?.id === id)))
        throw new Failure(
          ExitCode.Error,
          `the restore did not start: ${signal.aborted ? 'interrupted' : last.message}\nNothing was changed.`,
        )
      return false
    }
    if (record?.nonce !== id)
      throw new Failure(ExitCode.Error, `this restore was withdrawn or superseded: see '${site.plugin} k8s status'`)
    if (condition?.reason === 'RestoreFailed') throw new Failure(ExitCode.Error, condition.message)
    if (condition !== undefined) report(condition.message)
    if (condition !== undefined || record.phase !== 'cluster' || status === undefined) return false
    report(status.summary)
    return hasSettled(site, status, realClock.monotonicMs() - last.atMs)
  }
  for (; ; await sleep(realClock, pollMs, signal)) {
    const isLastRound = signal.aborted
    try {
      if (await isFinished()) return
    } catch (error) {
      if (!isTransient(error)) throw error
      report(`retrying: ${errorMessage(error)}`)
    }
    if (isLastRound)
      throw new Failure(
        ExitCode.Interrupted,
        `interrupted. The controller continues the restore: follow it with '${site.plugin} restore'`,
      )
  }
}

async function hasSettled(
  { session, namespace, statefulSet }: Site,
  { members }: MembershipStatus,
  unchangedMs: number,
): Promise<boolean> {
  const pods = await findPods(namespace, { release: statefulSet, pod: '' })
  const unfinished = members.filter(
    ({ pod, state }) => state !== 'voter' || !pods.some(({ name, isReady }) => name === pod && isReady),
  )
  if (unfinished.length === 0) return true
  const areAbsent =
    unfinished.length < members.length && unfinished.every(({ state }) => state === 'pending' || state === 'away')
  if (!areAbsent || unchangedMs < absentPodsTimeoutMs) return false
  session.printStderr(
    `Warning: these pods do not run, and join when they start: ${unfinished.map(({ pod }) => pod).join(', ')}`,
  )
  return true
}
