/**
 * Keeps Argo CD from deleting retained volumes.
 *
 * A claim inherits the StatefulSet's instance label. With label tracking, Argo CD therefore counts the claim as part of the Application,
 * and prunes or deletes it once the StatefulSet is gone. The claim template is immutable, so the controller annotates the claims.
 */

const protection: Readonly<Record<string, readonly string[]>> = {
  'argocd.argoproj.io/sync-options': ['Prune=false', 'Delete=false'],
  // Without this option, a claim that may not be pruned keeps the Application OutOfSync.
  'argocd.argoproj.io/compare-options': ['IgnoreExtraneous'],
}

/** Returns the annotations to set, or undefined. An option that the user has set, such as `Prune=confirm`, stays. */
export function findMissingProtection(
  annotations: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> | undefined {
  const changes = Object.entries(protection).flatMap(([key, wanted]) => {
    const present = annotations[key]?.match(/[^\s,]+/g) ?? []
    const missing = wanted.filter((option) => !present.map(optionName).includes(optionName(option)))
    return missing.length === 0 ? [] : [[key, [...present, ...missing].join()] as const]
  })
  return changes.length === 0 ? undefined : Object.fromEntries(changes)
}

function optionName(option: string): string {
  return option.replace(/=.*/, '')
}
