/** Deadlines for waits on other processes. A wait that times out fails with the logs that can explain it. */

/** Generous enough for a slow machine. Anything slower counts as hung. */
export const defaultLimitMs = 180_000
/** For a whole program run. Below the test runner's limit for a file, which prints no logs. */
export const longLimitMs = 600_000
/** Node.js fires a longer timer after one millisecond. */
const timerMsMax = 2 ** 31 - 1

export interface LogSource {
  /** Names the process, and gives its state and the end of its log. */
  describe(): string
}

/** The processes that a timeout describes by default: those that run, and the last few that have exited. */
const running = new Set<LogSource>()
const exited: LogSource[] = []
const exitedMax = 3

export function trackLog(source: LogSource, exit: Promise<unknown>): void {
  running.add(source)
  void exit.then(() => {
    running.delete(source)
    if (exited.push(source) > exitedMax) exited.shift()
  })
}

export interface DeadlineOptions {
  readonly limitMs?: number | undefined
  /** The process that the wait depends on, if the caller knows it. */
  readonly source?: LogSource
}

export class DeadlineError extends Error {
  constructor(what: string, { limitMs = defaultLimitMs, source }: DeadlineOptions, options?: ErrorOptions) {
    const logs = (source === undefined ? [...exited, ...running] : [source]).map((each) => each.describe())
    super([`not within ${limitMs} ms: ${what}`, ...logs].join('\n'), options)
  }
}

/** Settles like `work`, or rejects with a `DeadlineError`. It does not cancel `work`, and does not keep Node.js running. */
export function withDeadline<T>(what: string, work: PromiseLike<T>, options: DeadlineOptions = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new DeadlineError(what, options)),
      Math.min(options.limitMs ?? defaultLimitMs, timerMsMax),
    )
    timer.unref()
    void work.then(resolve, reject).then(() => clearTimeout(timer))
  })
}
