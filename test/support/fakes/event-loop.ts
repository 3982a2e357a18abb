/** An event loop whose iterations run only when a test asks. */
export class ManualLoop {
  #callbacks: (() => void)[] = []

  readonly soon = (next: () => void): void => {
    this.#callbacks.push(next)
  }

  /** Runs the callbacks that are queued now. */
  iterate(): void {
    const callbacks = this.#callbacks
    this.#callbacks = []
    for (const callback of callbacks) callback()
  }

  /** Iterates until nothing is queued. */
  settle(): void {
    while (this.#callbacks.length > 0) this.iterate()
  }
}
