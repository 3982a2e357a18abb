/** Lists the permissions that a Role grants and that the controller needs, one per line, for comparison. */
import { type KubeCall, kubeCalls } from '../../../src/kubernetes/controller/api/kube-calls.ts'

export interface Rule {
  readonly apiGroups: readonly string[]
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
  readonly resourceNames?: readonly string[]
}

/** Each line has the group, resource and verb, and whether it is restricted by name. */
export function grantedPermissions(rules: readonly Rule[]): readonly string[] {
  const lines = rules.flatMap(({ apiGroups, resources, verbs, resourceNames }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) =>
        verbs.map((verb) => `${group}/${resource} ${verb}${resourceNames === undefined ? '' : ' named'}`),
      ),
    ),
  )
  return [...new Set(lines)].sort()
}

/** Returns the permissions that a controller with these arguments needs, for a StatefulSet with these annotations. */
export function requiredPermissions(args: readonly string[], annotations: object = {}): readonly string[] {
  const calls: readonly KubeCall[] = Object.values(kubeCalls)
  const isGiven = (flag: string): boolean => args.some((word) => word.startsWith(`--${flag}=`))
  const made = calls.filter(
    ({ flags, annotation }) => flags?.some(isGiven) ?? (annotation === undefined || annotation in annotations),
  )
  const lines = made.map(({ group, resource, verb, named }) => `${group}/${resource} ${verb}${named ? ' named' : ''}`)
  return [...new Set(lines)].sort()
}
