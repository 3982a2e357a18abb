/** Explains why the pod of a backup, an archiver or a reader does not run. */
import type { V1ContainerStatus, V1Pod } from '@kubernetes/client-node'
import { removeTimeoutAdvice } from '../../shared/timeout-advice.ts'

/** Long enough to add a node and to pull the image. */
export const podStartTimeoutMs = 300_000

export interface StartProblem {
  readonly message: string
  /** True if waiting is unlikely to help, as with a missing Secret. */
  readonly isPermanent: boolean
}

export function findContainer(pod: V1Pod | undefined, name: string): V1ContainerStatus | undefined {
  return pod?.status?.containerStatuses?.find((each) => each.name === name)
}

/** Returns undefined if the container runs or has exited. */
export function findStartProblem(pod: V1Pod | undefined, container: string): StartProblem | undefined {
  if (pod === undefined) return { message: 'it has no pod', isPermanent: false }
  const { running, terminated, waiting } = findContainer(pod, container)?.state ?? {}
  if (running !== undefined || terminated !== undefined) return undefined
  const condition = pod.status?.conditions?.find(({ message }) => message)
  return {
    message: waiting?.message ?? waiting?.reason ?? condition?.message ?? 'its pod is pending',
    isPermanent: /BackOff|ConfigError/.test(waiting?.reason ?? ''),
  }
}

/** Returns the error of the container's latest run. The chart makes the end of the log the termination message. */
export function findExitError(pod: V1Pod | undefined, container: string): string | undefined {
  const { state, lastState } = findContainer(pod, container) ?? {}
  const exit = state?.terminated ?? lastState?.terminated
  // An eviction is reported on the pod.
  if (pod?.status?.message || exit === undefined || exit.exitCode === 0) return pod?.status?.message
  if (exit.reason === 'OOMKilled') return 'it exceeded backup.resources.limits.memory'
  const error = removeTimeoutAdvice(exit.message ?? '')
    .split(/^Error: /m)
    .at(-1)
  return error?.trim().replace(/\s*\n\s*/g, ' ') || `it exited with code ${exit.exitCode}`
}

export function findNewest<T extends Pick<V1Pod, 'metadata'>>(objects: readonly T[]): T | undefined {
  return objects.toSorted((a, b) => getCreatedMs(a) - getCreatedMs(b)).at(-1)
}

export function getCreatedMs({ metadata }: Pick<V1Pod, 'metadata'>): number {
  return metadata?.creationTimestamp?.getTime() ?? 0
}
