export interface Stage {
  readonly summary: string
  /** Runs with `.ci/run nightly`, and not for every change. */
  readonly nightly?: true
  /** Runs on the image's RocksDB, and needs the tools of the stage `engine`. Only a nightly stage has the work tree to itself. */
  readonly usesImageEngine?: true
  /** The starts of the paths of the stage's test files. */
  readonly tests?: readonly string[]
  /** Arguments of `npm run`, one string for each command. They run before the test files. */
  readonly commands?: readonly string[]
  /** Arguments of `npm run tools`, one string for each call. */
  readonly tools?: readonly string[]
  /** Other stages whose tools and packages this stage needs. */
  readonly toolsOf?: readonly string[]
  /** Programs that must be on the PATH, or absolute paths of files, each with its Debian package. */
  readonly packages?: Readonly<Record<string, string>>
}

export const firstStage: string
export const stages: Readonly<Record<string, Stage>>
export function stageOf(file: string): string
