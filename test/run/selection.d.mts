export interface Selection {
  /** The changed paths that need all stages of every change. */
  readonly needEverything: readonly string[]
  readonly files: readonly string[]
  /** Files that run in the full form. They are not in `files`. */
  readonly fullForm: readonly string[]
}

export function changedPaths(base: string | undefined, cwd?: string): { base: string; paths: string[] }
export function selectTests(paths: readonly string[]): Selection
export function describeSelection(selection: Selection): string
