/** The delay that a write rate quota's error asks for, and the retry loop of the programs that write in bulk. */
import { errorTable } from './errors.ts'

/** A longer delay is cut short, so that the writer notices when an operator raises the limit. */
const waitMsMax = 5_000
const retryAdvice = /retry in (\d+) ms, or raise the limit$/

/** The end of the error's message. Clients parse it, so it must not change. */
export function formatRetryAdvice(waitMs: number): string {
  return `retry in ${waitMs} ms, or raise the limit`
}

/**
 * Repeats `write` for as long as a write rate quota rejects it. That is safe, because a rejected write has no effect.
 * @param wait called between attempts, and may throw to give up
 */
export async function retryAtWriteRate<T>(write: () => Promise<T>, wait: (ms: number) => Promise<void>): Promise<T> {
  for (;;) {
    try {
      return await write()
    } catch (error) {
      const isRate = error instanceof Error && error.message.startsWith(errorTable.QuotaRateExceeded.text)
      const advice = isRate ? retryAdvice.exec(error.message) : null
      if (advice === null) throw error
      await wait(Math.min(Number(advice[1]), waitMsMax))
    }
  }
}
