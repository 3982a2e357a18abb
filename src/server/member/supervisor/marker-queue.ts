import type { Logger } from '../../../platform/telemetry/log.ts'

/** Writes markers in order. The condition holds in memory, so a marker that cannot be written is no reason to stop. */
export class MarkerQueue {
  /** Resolves once the writes that were added so far have finished. It never rejects. */
  written = Promise.resolve()
  readonly #logger: Logger

  constructor(logger: Logger) {
    this.#logger = logger
  }

  add(write: () => Promise<void>): void {
    this.written = this.written
      .then(write)
      .catch((error: unknown) => this.#logger.error("cannot record this member's condition on its disk", { error }))
  }
}
