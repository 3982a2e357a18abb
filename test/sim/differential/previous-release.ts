/** The Raft core and the two tiers of regions, from the build of the previous release. */

import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Log } from '../../../src/consensus/raft/log.ts'
import type { RawNode } from '../../../src/consensus/raft/raw-node.ts'
import type { Tiers } from '../../../src/server/regions/tiers/tiers.ts'
import { builtRelease, missingRelease, previousRelease } from '../../support/releases.ts'

const { version } = previousRelease
const program = builtRelease(version)

/** The reason to skip the comparison, or false. */
export const noPreviousRelease = program === undefined && missingRelease(version)

export interface PreviousRelease {
  readonly Log: typeof Log
  readonly RawNode: typeof RawNode
  readonly Tiers: typeof Tiers
}

export async function loadPreviousRelease(): Promise<PreviousRelease> {
  if (program === undefined) throw new Error(missingRelease(version))
  const load = (path: string) => import(pathToFileURL(join(dirname(program), '..', path)).href)
  const { Log } = await load('consensus/raft/log.js')
  const { RawNode } = await load('consensus/raft/raw-node.js')
  const { Tiers } = await load('server/regions/tiers/tiers.js')
  return { Log, RawNode, Tiers }
}
