/** A command failure: a message for stderr and an etcdctl-compatible exit code. */
export const ExitCode = {
  Error: 1,
  BadConnection: 2,
  InvalidInput: 3,
  BadFeature: 4,
  Interrupted: 5,
  BadArguments: 128,
} as const
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode]

export class Failure extends Error {
  override readonly name = 'Failure'
  readonly code: number

  /** @param text the message without `Error: `, or empty if the error has already been printed */
  constructor(code: number, text: string, options?: ErrorOptions) {
    super(text, options)
    this.code = code
  }
}

export function badArguments(text: string): Failure {
  return new Failure(ExitCode.BadArguments, text)
}
