/** Sends administrative writes, and finds out what became of one whose response was lost. */
import { errorTable } from '../../../../rules/errors.ts'
import { describeError } from '../formats/errors.ts'
import { etcdOnce } from './etcd.ts'
import { isOutcomeUnknown } from './outcome.ts'

/** The writes that were sent without a response, and whose effect has not been seen. */
const unanswered = new Set<string>()

/**
 * Resolves if the write has taken effect. Without a response, the cluster's state decides: at once if it can be read,
 * and otherwise when the user repeats the write, which would fail with an error such as "user name already exists".
 * @param isDone reads whether the state that the write leads to holds. If it held before, it proves nothing.
 */
export async function writeAndConfirm(path: string, request: object, isDone: () => Promise<boolean>): Promise<void> {
  const id = JSON.stringify([path, request])
  const wasDone = await isDone()
  if (wasDone && unanswered.delete(id)) return
  try {
    await etcdOnce(path, request)
  } catch (cause) {
    if (wasDone || !mayHaveTakenEffect(cause)) throw cause
    unanswered.add(id)
    // If this read fails too, the write's error is the one to show.
    if (!(await isDone().catch(() => false))) throw explainFailure(cause)
  }
  unanswered.delete(id)
}

/** For a write whose repetition has no further effect. */
export function writeRepeatable<T>(sending: Promise<T>): Promise<T> {
  return sending.catch((cause: unknown) => Promise.reject(explainFailure(cause)))
}

/** These rejections share their code with timeouts. */
const rejectionTexts: readonly string[] = [
  errorTable.Unhealthy.text,
  errorTable.Overloaded.text,
  errorTable.NoQuorum.text,
]

function mayHaveTakenEffect(error: unknown): boolean {
  return isOutcomeUnknown(error) && !rejectionTexts.includes((error as Error).message)
}

function explainFailure(cause: unknown): unknown {
  if (!mayHaveTakenEffect(cause)) return cause
  const reason = describeError((cause as Error).message)
  return new Error(`The change was not confirmed, and may have taken effect. It is safe to repeat. ${reason}`, {
    cause,
  })
}
