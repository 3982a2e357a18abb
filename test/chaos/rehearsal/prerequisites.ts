/** Finds out, before anything starts, whether this machine can run a rehearsal, and which parts it must skip. */
import { mkdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { requireDiskSpace } from '../../support/disk-space.ts'
import { hasGo } from '../../support/install.ts'
import { builtProgram } from '../../support/keelson-process.ts'
import { apiServerMissing } from '../../support/kubernetes/api-server-command.ts'
import { missingRelease, previousRelease, readVersion } from '../../support/releases.ts'
import type { Settings } from './settings.ts'

/** The reason for each part that cannot run. Operations appear under their names. */
export type Skips = Partial<
  Record<'upgrade' | 'overload' | 'the Go tenant' | 'Kubernetes' | 'the memory limits', string>
>

/** @throws Error with the remedy, if the rehearsal cannot run as requested */
export function checkPrerequisites({ only, previous, dataMb }: Settings): Skips {
  checkDiskSpace(dataMb)
  if (previous !== undefined) checkPreviousRelease(previous)
  const skips: Skips = {}
  const skipOperation = (name: 'upgrade' | 'overload', reason: string): void => {
    if (only.includes(name)) throw new Error(`cannot run ${name}: ${reason}`)
    if (only.length === 0) skips[name] = reason
  }
  if (previous === undefined) skipOperation('upgrade', missingRelease(previousRelease.version))
  if (!hasGo()) {
    skipOperation('overload', 'the neighbor needs Go')
    skips['the Go tenant'] = 'it needs Go'
  }
  const noApiServer = apiServerMissing()
  if (noApiServer !== undefined) skips.Kubernetes = noApiServer
  return skips
}

/** Five members, the standby, the archive and a restored backup each hold a copy of the data. */
function checkDiskSpace(dataMb: number): void {
  mkdirSync(tmpdir(), { recursive: true })
  requireDiskSpace(tmpdir(), (8 * dataMb + 500) * 1e6, '--data-mb')
}

function checkPreviousRelease(previous: string): void {
  const version = readVersion(previous)
  if (version !== undefined && version !== readVersion(builtProgram)) return
  const problem = version === undefined ? 'is not a Keelson server' : `has this checkout's version, ${version}`
  throw new Error(`KEELSON_PREVIOUS=${previous} ${problem}: set it to the previous release's dist/cli/keelson.js`)
}

/** @throws Error if a part is skipped with `CI=true` */
export function rejectSkipsInCi(skips: Skips, env: NodeJS.ProcessEnv): void {
  const parts = Object.entries(skips).map(([part, reason]) => `${part} (${reason})`)
  if (env['CI'] === 'true' && parts.length > 0) throw new Error(`with CI=true, cannot skip ${parts.join(', ')}`)
}
