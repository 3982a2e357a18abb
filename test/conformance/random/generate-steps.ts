/**
 * Generates request sequences. They use few keys, users, roles and leases, so that requests interact, and sometimes
 * make a request invalid in one or two ways.
 *
 * Requests with nondeterministic or time-dependent results are excluded: calls that block on other clients, and adding
 * voters that do not exist.
 */
import * as fc from 'fast-check'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { authentication } from './draw/auth.ts'
import { type Steps, steps, weighted } from './draw/basics.ts'
import { keyValues, largeHistory, watching } from './draw/keys.ts'
import { leasing, recipes } from './draw/leases.ts'
import { maintenanceSteps, members, underAlarm } from './draw/maintenance.ts'
import type { Step } from './step.ts'

/** Tokens may not survive a restart, so the users log in again. */
const restart: Steps = fc
  .tuple(
    fc.constantFrom('SIGTERM', 'SIGKILL').map((signal) => [{ does: 'restart', signal }] as const),
    steps(...['root', 'u1', 'u2'].map((name) => [AuthService.methods.authenticate, { name, password: 'pw' }] as const)),
  )
  .map((parts) => parts.flat())

const anything = weighted<readonly Step[]>(
  [700, keyValues],
  [120, leasing],
  [40, recipes],
  [120, authentication],
  [60, watching],
  [80, maintenanceSteps],
  [20, members],
  [8, underAlarm],
  [3, restart],
  [1, largeHistory],
)

/** Generates a sequence of at least `count` steps, determined by the seed. */
export async function generateSteps(seed: number, count: number): Promise<readonly Step[]> {
  return (await fc.sample(anything, { seed, numRuns: count })).flat()
}
