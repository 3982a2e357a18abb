export interface Result {
  readonly passed: number
  readonly failures: readonly string[]
  readonly skipped: readonly string[]
}

export function recordResult(result: Result): void
export function readResults(file: string): Result[]
export function describeSkips(reasons: readonly string[]): string[]
export function summarize(results: readonly Result[]): string
