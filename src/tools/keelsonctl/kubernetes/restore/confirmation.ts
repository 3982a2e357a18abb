/** The confirmation of a command that discards data. */
import { createHash } from 'node:crypto'
import { errorMessage } from '../../../../base/error-message.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../../platform/command-line/go-text.ts'
import type { Session } from '../../shared/session.ts'
import { formatSelection } from '../advice.ts'
import type { KubeNamespace } from '../namespace.ts'

export interface ConfirmationFlags {
  readonly confirm: string
  readonly 'dry-run': boolean
}

/** The release that the command changes. */
export interface Subject {
  readonly session: Pick<Session, 'out' | 'prompt'>
  readonly signal: AbortSignal
  readonly namespace: Pick<KubeNamespace, 'name' | 'context' | 'serverUrl'>
  readonly statefulSet: string
}

export interface Question {
  /** Completes "To ... RELEASE, type CODE". */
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

export function describeContext({ context, serverUrl }: Subject['namespace']): string {
  return `${context === '' ? 'of this pod' : escapeForTerminal(context)} (${serverUrl})`
}

/** Such as `shop/keelson in context production (https://10.0.0.1)`. */
export function describeRelease({ namespace, statefulSet }: Pick<Subject, 'namespace' | 'statefulSet'>): string {
  return `${namespace.name}/${statefulSet} in context ${describeContext(namespace)}`
}

/**
 * Returns true if the user confirms, and false in a dry run.
 * @throws Error otherwise
 */
export async function confirm(
  subject: Subject,
  given: ConfirmationFlags,
  { verb, code, otherSubject, flags = [] }: Question,
): Promise<boolean> {
  const { session, signal, namespace } = subject
  const action = `${verb} ${describeRelease(subject)}`
  // The current context may change before the user repeats the command.
  const selection = formatSelection({ namespace: namespace.name, context: namespace.context, kubeconfig: '' })
  const confirming = [selection, ...flags, `--confirm=${code}`].join(' ')
  if (given['dry-run']) {
    await session.out(`Dry run: nothing was changed. To ${action}, replace --dry-run with ${confirming}\n`)
    return false
  }
  const response = given.confirm || (await session.prompt(`To ${action}, type ${code}: `, signal))
  if (response.trim() === code) return true
  const problem =
    given.confirm === '' ? 'the command was not confirmed' : `the code ${given.confirm} is for ${otherSubject}`
  throw new Error(`${problem}. To ${action}, repeat the command with ${confirming}`)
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
