/** Executes a plan. */
import { BrokenInvariant } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { type Change, describeChange } from './change.ts'
import type { AccessPlan } from './plan.ts'
import type { AccessCommand } from './state.ts'

export interface ApplyResult {
  readonly applied: readonly Change[]
  /** One sentence for each change that failed. */
  readonly failures: readonly string[]
}

/**
 * Stops at a failed change to a user or role, because later changes may depend on it. A quota needs all members to be up, and
 * must not delay a new password for that long, so its failure stops nothing.
 * @throws the error of a failed setup
 */
export async function applyPlan(
  { setup, changes }: AccessPlan,
  execute: (command: AccessCommand) => Promise<unknown>,
): Promise<ApplyResult> {
  const applied: Change[] = []
  const failures: string[] = []
  for (const command of setup) await execute(command)
  for (const change of changes) {
    try {
      for (const command of change.commands) await execute(command)
      applied.push(change)
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      failures.push(`cannot ${describeChange({ ...change, details: [] })}: ${errorMessage(error)}`)
      if (change.kind !== 'quota') break
    }
  }
  return { applied, failures }
}
