export interface Run {
  readonly commit: string | undefined
  readonly variant: string
}

export const rerunOptions: readonly string[]
export function describeRun(): Run
export function recordOutcome(
  run: Run,
  name: string,
  outcome: 'passed' | 'failed' | 'partial' | 'aborted',
  seconds: number,
): void
export function pending(run: Run, option: string | undefined, names: readonly string[]): readonly string[]
export function optionForFiles(run: Run, option: string | undefined, command: string): string | undefined
