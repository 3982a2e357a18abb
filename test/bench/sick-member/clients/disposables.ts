/** Disposes of its resources in reverse order. Node.js has `AsyncDisposableStack` only from version 24. */
export class Disposables implements AsyncDisposable {
  readonly #steps: (() => unknown)[] = []

  use<Resource extends AsyncDisposable>(resource: Resource): Resource {
    this.defer(() => resource[Symbol.asyncDispose]())
    return resource
  }

  defer(step: () => unknown): void {
    this.#steps.push(step)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#steps.pop()?.()
    } finally {
      if (this.#steps.length > 0) await this[Symbol.asyncDispose]()
    }
  }
}
