/**
 * Applies the settings that can only be chosen before a process starts. If any would help, the server replaces
 * itself with `execve`, which keeps its process ID. Process 1 of a container would lose signals meanwhile, so
 * it starts a child instead.
 *
 * The image's `deploy/launch` predicts the settings, and passes them as a preset. The server chooses its settings as if it had no preset,
 * and restarts only if they differ. A wrong prediction therefore costs only time.
 */
import { availableParallelism } from 'node:os'
import { assert } from '../../base/assert.ts'
import { restartArgv0 } from '../../platform/process/process-name.ts'
import { restartedVariable } from '../../platform/process/restart-variable.ts'
import { continueInChild, isProcessOne } from '../../platform/process/stop-signals.ts'
import type { Config } from '../config/config.ts'
import type { MemoryLimits } from '../member/space/memory-budget.ts'
import { defaultHeapBytes, largerHeapMiB, memoryLimits, nodeOptions } from './heap-limit.ts'
import { runtimeEnvironment } from './runtime-environment.ts'
import { chooseProfile } from './runtime-profile.ts'

/**
 * Node.js gives V8 this many background threads, whatever the number of processors. A garbage collection uses all of
 * them, so on a small machine they would take the processors from the main thread for tens of milliseconds.
 */
const v8ThreadsDefault = 4

/** Lists the variables that `deploy/launch` has set, as opposed to the user. */
const presetVariable = '_KEELSON_PRESET'

export interface StartupSettings {
  readonly nodeOptions: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

interface Situation {
  readonly limits: MemoryLimits
  readonly processors: number
  readonly quotaBytes: number
  /** The settings of the running process. */
  readonly nodeOptions: readonly string[]
  readonly env: NodeJS.ProcessEnv
}

/** Returns the settings that would help and that the user has not chosen. */
export function missingSettings(situation: Situation): StartupSettings {
  const { limits, processors, quotaBytes, nodeOptions, env } = situation
  const has = (pattern: RegExp): boolean => nodeOptions.some((option) => pattern.test(option))
  const heapMiB = has(/^--max[-_](old[-_]space|heap)[-_]size/) ? undefined : largerHeapMiB(limits, quotaBytes)
  const heap = heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`]
  const threads = Math.max(1, processors - 1)
  const pool = threads >= v8ThreadsDefault || has(/^--v8[-_]pool[-_]size/) ? [] : [`--v8-pool-size=${threads}`]
  const { semiSpaceMiB, malloc } = chooseProfile(limits.processBytes)
  const young = has(/^--max[-_]semi[-_]space[-_]size/) ? [] : [`--max-semi-space-size=${semiSpaceMiB}`]
  const unset = Object.entries({ ...runtimeEnvironment, ...malloc }).filter(([name]) => env[name] === undefined)
  return { nodeOptions: [...heap, ...young, ...pool], env: Object.fromEntries(unset) }
}

/**
 * Restarts this program with the missing settings, at most once. Does not return if it restarts.
 * @param mayRestart see `canReexec`
 * @returns advice for the user, if settings are missing and the program cannot restart itself
 */
export async function reexecWithSettings(
  { quotaBackendBytes, memoryLimitBytes }: Pick<Config, 'quotaBackendBytes' | 'memoryLimitBytes'>,
  mayRestart: boolean,
): Promise<string | undefined> {
  const hasPreset = process.env[presetVariable] !== undefined
  const userEnv = withoutPreset(process.env)
  const missing = missingSettings({
    limits: { ...memoryLimits(memoryLimitBytes), ...(hasPreset && { heapBytes: defaultHeapBytes() }) },
    processors: availableParallelism(),
    quotaBytes: quotaBackendBytes,
    nodeOptions: nodeOptions(userEnv),
    env: userEnv,
  })
  if (hasPreset && isInEnvironment(missing)) return undefined
  const assignments = Object.entries(missing.env).map(([name, value]) => `${name}=${value}`)
  if (missing.nodeOptions.length > 0) {
    const text = missing.nodeOptions.join(' ')
    assignments.unshift(`NODE_OPTIONS=${missing.nodeOptions.length > 1 ? `'${text}'` : text}`)
  }
  if (assignments.length === 0) return undefined
  // The loader removes `MALLOC_*` from the environment of a program that has capabilities or is set-user-ID.
  if (process.env[restartedVariable] === String(process.pid))
    return `run Node.js without file capabilities or set-user-ID: the system removed ${assignments.join(' ')}`
  if (!mayRestart) return `set ${assignments.join(' ')}`
  const args = [...missing.nodeOptions, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...userEnv, ...missing.env, [restartedVariable]: String(process.pid) }
  if (isProcessOne) return continueInChild(args, env)
  assert(process.execve !== undefined, 'every supported platform has execve')
  return process.execve(process.execPath, [restartArgv0, ...args], env)
}

function withoutPreset(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = [presetVariable, ...(env[presetVariable]?.split(' ') ?? [])]
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)))
}

function isInEnvironment({ nodeOptions, env }: StartupSettings): boolean {
  const wanted = { ...env, NODE_OPTIONS: nodeOptions.join(' ') }
  return Object.entries(wanted).every(([name, value]) => process.env[name] === value)
}
