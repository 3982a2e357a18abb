/** The confirmation of a command that discards data. */
import { createHash } from 'node:crypto'
import { errorMessage } from '../../../base/error-message.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import type { Session } from '../shared/session.ts'

export interface ConfirmationFlags {
  readonly confirm: string
  readonly 'dry-run': boolean
}

export interface Question {
  /** Completes "To ..., type CODE". */
  readonly verb: string
  readonly code: string
  /** Completes "the code is for ...". */
  readonly otherSubject: string
  /** Further flags that the confirming command needs. */
  readonly flags?: readonly string[]
}

/** Returns a code that changes with the facts, so that it confirms only what the preview has shown. */
export function deriveCode(facts: readonly unknown[]): string {
  return createHash('sha256').update(facts.join()).digest('hex').slice(0, 8)
}

/**
 * Returns true if the user confirms, and false in a dry run.
 * @throws Error otherwise
 */
export async function confirm(
  { session, signal }: { readonly session: Pick<Session, 'out' | 'prompt'>; readonly signal: AbortSignal },
  given: ConfirmationFlags,
  { verb, code, otherSubject, flags = [] }: Question,
): Promise<boolean> {
  const confirming = [...flags, `--confirm=${code}`].join(' ')
  if (given['dry-run']) {
    await session.out(`Dry run: nothing was changed. To ${verb}, replace --dry-run with ${confirming}\n`)
    return false
  }
  const response = given.confirm || (await session.prompt(`To ${verb}, type ${code}: `, signal))
  if (response.trim() === code) return true
  const problem =
    given.confirm === '' ? 'the command was not confirmed' : `the code ${given.confirm} is for ${otherSubject}`
  throw new Error(`${problem}. To confirm, repeat the command with ${confirming}`)
}

/** Awaits the steps that precede a command's first change, and says so if they fail. */
export function beforeAnyChange<T>(signal: AbortSignal, steps: Promise<T>): Promise<T> {
  return steps.catch((cause: unknown) => {
    const problem = signal.aborted ? 'interrupted' : errorMessage(cause)
    throw new Failure(cause instanceof Failure ? cause.code : ExitCode.Error, `${problem}\nNothing was changed.`, {
      cause,
    })
  })
}
