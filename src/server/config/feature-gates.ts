/**
 * Feature gates: `--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true`.
 *
 * `AllAlpha` and `AllBeta` set all gates of a stage. A gate that is named explicitly overrides them.
 */
import { boolRemedy, parseBool } from '../../platform/command-line/go-values.ts'

/** A gate that is marked `ignored` is accepted but has no effect. */
export const featureGates = {
  StopGRPCServiceOnDefrag: { stage: 'ALPHA', default: false, ignored: true },
  InitialCorruptCheck: { stage: 'ALPHA', default: false },
  CompactHashCheck: { stage: 'ALPHA', default: false },
  LeaseCheckpoint: { stage: 'ALPHA', default: false },
  LeaseCheckpointPersist: { stage: 'ALPHA', default: false, ignored: true },
  SetMemberLocalAddr: { stage: 'ALPHA', default: false },
  PriorityRequest: { stage: 'ALPHA', default: false, ignored: true },
  TxnModeWriteWithSharedBuffer: { stage: 'BETA', default: true, ignored: true },
  FastLeaseKeepAlive: { stage: 'BETA', default: true, ignored: true },
  NonBlockingDefrag: { stage: 'BETA', default: true, ignored: true },
} as const satisfies { readonly [name: string]: { stage: 'ALPHA' | 'BETA'; default: boolean; ignored?: true } }

export type FeatureGate = keyof typeof featureGates
export type FeatureGates = { readonly [gate in FeatureGate]: boolean }

/** The gates that change what a member does. */
export type EffectiveGate = {
  [gate in FeatureGate]: (typeof featureGates)[gate] extends { ignored: true } ? never : gate
}[FeatureGate]

export function hasEffect(gate: FeatureGate): gate is EffectiveGate {
  return !('ignored' in featureGates[gate])
}

/** @throws Error with etcd's message for an unknown gate or a value that is not a boolean */
export function parseFeatureGates(text: string): FeatureGates {
  const given = new Map<string, boolean>()
  for (const pair of text.split(',').map((part) => part.trim())) {
    if (pair === '') continue
    const [name = '', value] = splitOnce(pair, '=')
    if (value === undefined) throw new Error(`missing bool value for ${name}`)
    given.set(name, gateValue(name, value))
  }
  const gates: Record<string, boolean> = {}
  for (const [name, gate] of Object.entries(featureGates)) {
    gates[name] = given.get(name) ?? given.get(gate.stage === 'ALPHA' ? 'AllAlpha' : 'AllBeta') ?? gate.default
  }
  // The loop above sets every gate in the table.
  return gates as FeatureGates
}

function gateValue(name: string, value: string): boolean {
  if (!(name in featureGates) && name !== 'AllAlpha' && name !== 'AllBeta') {
    throw new Error(`unrecognized feature gate: ${name}\nUse one of: ${Object.keys(featureGates).join(', ')}.`)
  }
  try {
    return parseBool(value.trim())
  } catch (cause) {
    const parsing = `strconv.ParseBool: parsing ${JSON.stringify(value)}: invalid syntax`
    throw new Error(`invalid value of ${name}=${value}, err: ${parsing}\n${boolRemedy}`, { cause })
  }
}

function splitOnce(text: string, separator: string): [string, string | undefined] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)]
}
