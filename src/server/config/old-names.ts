/**
 * The names that settings had in etcd 3.5. Deployments written for that version still use them as flags, variables and
 * config file keys. etcd 3.7 rejects such flags, and ignores such variables and keys.
 */

import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { isFlagName } from './flags.ts'

/** Flags that became feature gates. */
const gatesByOldName: { readonly [name: string]: string } = {
  'experimental-initial-corrupt-check': 'InitialCorruptCheck',
  'experimental-compact-hash-check-enabled': 'CompactHashCheck',
  'experimental-enable-lease-checkpoint': 'LeaseCheckpoint',
  'experimental-enable-lease-checkpoint-persist': 'LeaseCheckpointPersist',
  'experimental-stop-grpc-service-on-defrag': 'StopGRPCServiceOnDefrag',
  'experimental-txn-mode-write-with-shared-buffer': 'TxnModeWriteWithSharedBuffer',
  'experimental-set-member-localaddr': 'SetMemberLocalAddr',
}

/** Returns the feature gate that replaced an old flag. */
export function findReplacementGate(name: string): string | undefined {
  return Object.hasOwn(gatesByOldName, name) ? gatesByOldName[name] : undefined
}

/** Drops the prefix `experimental-` if the rest is a current flag name. */
export function toCurrentName(name: string): string {
  const rest = name.startsWith('experimental-') ? name.slice('experimental-'.length) : ''
  return isFlagName(rest) ? rest : name
}

/** Builds the warning for an old name. `written` and `current` use the syntax of their source: `--x` or `ETCD_X`. */
export function deprecatedNameWarning(written: string, current: string): DeferredLogLine {
  return { level: 'warn', msg: `${written} is a deprecated etcd 3.5 name; use ${current}`, fields: {} }
}

/** Merges gates that were set through old names with `--feature-gates`, which comes last and so takes precedence. */
export function joinGates(legacyGates: readonly string[], given: string | undefined): string {
  return [...legacyGates, given ?? ''].filter((part) => part !== '').join(',')
}
