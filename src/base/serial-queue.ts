/** Runs asynchronous steps one at a time, in the order of the calls. A step that fails does not stop later steps. */
export class SerialQueue {
  #tail: Promise<unknown> = Promise.resolve()

  run<T>(step: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(step)
    this.#tail = Promise.allSettled([result])
    return result
  }
}
