/** Finds the changed files, and applies the table of `changes.ts` to them. */
import { dirname } from 'node:path'
import { findImports } from '../support/find-imports.ts'
import { always, type Row, rows } from './changes.ts'
import { git } from './git.ts'
import { hasVariants, root, sourceFiles, testFiles } from './sources.ts'
import { stageOf, stages } from './stages.ts'

export interface Selection {
  /** The changed paths that need all stages of every change. */
  readonly needEverything: readonly string[]
  readonly files: readonly string[]
  /** Files that run in the full form. They are not in `files`. */
  readonly fullForm: readonly string[]
}

/** What one changed file needs. */
interface Needs {
  readonly everything?: boolean
  readonly files?: readonly string[]
  /** The starts of the paths that run in the full form. */
  readonly full?: readonly string[]
}

const everyChange = testFiles.filter((file) => !stages[stageOf(file)]?.nightly)

/**
 * The files that differ from the commit at which HEAD left `base`, committed or not. A renamed file counts under both names.
 * @param base by default `origin/main`, or `main` in a repository without that branch
 */
export function changedPaths(base: string | undefined, cwd = root): { base: string; paths: string[] } {
  const name = base ?? (git(['rev-parse', '--verify', 'origin/main'], cwd).status === 0 ? 'origin/main' : 'main')
  const output = (...args: string[]): string => {
    const { status, stdout, stderr, error } = git(args, cwd)
    if (status === 0) return stdout
    const cause = error?.message ?? (stderr.trim() || 'no common ancestor')
    throw new Error(
      `cannot compare with "${name}" (${cause}): name a branch or commit, as in \`.ci/run changed HEAD~1\``,
    )
  }
  const ancestor = output('merge-base', '--end-of-options', name, 'HEAD').trim()
  const listing =
    output('diff', '--name-only', '--no-renames', '-z', ancestor) +
    output('ls-files', '--others', '--exclude-standard', '-z')
  return { base: name, paths: listing.split('\0').slice(0, -1).sort() }
}

const imports = (file: string, path: string): boolean => findImports(file).includes(path)

/** The test files that import a helper, directly or through other helpers. */
function testsUsing(helper: string): string[] {
  const users = new Set([helper])
  for (const path of users) for (const file of sourceFiles) if (imports(file, path)) users.add(file)
  return testFiles.filter((file) => users.has(file))
}

/**
 * The tests of the file's module or test directory, and the unit tests that import the file. Process tests that import it do not
 * count, because many of them use sources only as tools.
 */
function testsNear(path: string): string[] {
  const [directory] = /^(?:src\/[^/]+|test\/e2e|src|test)\/[^/]+\//.exec(path) ?? []
  if (directory === undefined) return []
  return everyChange.filter((file) => file.startsWith(directory) || (file.startsWith('src/') && imports(file, path)))
}

function hasFullForm(file: string): boolean {
  return file.startsWith('test/k8s/') || hasVariants(file)
}

function testsOf({ features = [], tests = [] }: Pick<Row, 'features' | 'tests'>): string[] {
  return [...features.map((name) => `test/e2e/${name}/`), ...tests].flatMap((start) =>
    testFiles.includes(start) ? [start] : everyChange.filter((file) => file.startsWith(start)),
  )
}

function needsOf(path: string): Needs {
  if (testFiles.includes(path)) return hasFullForm(path) ? { full: [path] } : { files: [path] }
  if (path.endsWith('.test.ts')) return {}
  if (/^(src|test)\/(.*\/)?README\.md$/.test(path)) return {}
  const matching = rows.filter(({ paths }) => paths.some((start) => path.startsWith(start)))
  // A helper of one test directory counts as a change to its tests. The shared kit has no row, and adds only its direct users.
  const users = path.startsWith('test/') && matching.length > 0 ? testsUsing(path) : []
  const directUsers = path.startsWith('test/') ? testFiles.filter((file) => imports(file, path)) : []
  const needsFullForm = path.startsWith('src/') && !matching.some(({ isShort }) => isShort)
  const siblings = needsFullForm ? everyChange.filter((file) => dirname(file) === dirname(path)) : []
  const listedFull = matching.flatMap(({ full = [] }) => testsOf({ tests: full }))
  return {
    everything: matching.length === 0 || matching.some(({ everything }) => everything),
    files: [...testsNear(path), ...users, ...directUsers, ...listedFull, ...matching.flatMap(testsOf)],
    full: [
      ...[...users, ...siblings, ...listedFull].filter(hasFullForm),
      ...matching.flatMap(({ kubernetes = [] }) => kubernetes.map((start) => `test/k8s/${start}`)),
    ],
  }
}

export function selectTests(paths: readonly string[]): Selection {
  const needs = paths.map(needsOf)
  const needEverything = paths.filter((_, i) => needs[i]?.everything)
  const wanted = new Set([
    ...(needEverything.length > 0 ? everyChange : always),
    ...needs.flatMap(({ files = [] }) => files),
  ])
  const starts = needs.flatMap(({ full = [] }) => full)
  const fullForm = testFiles.filter((file) => starts.some((start) => file.startsWith(start)))
  return { needEverything, files: testFiles.filter((file) => wanted.has(file) && !fullForm.includes(file)), fullForm }
}

export function describeSelection({ needEverything, files, fullForm }: Selection): string {
  const [first] = needEverything
  const lines = [
    'lint and types',
    ...(first === undefined ? [] : [`all stages of every change, because of ${first}`]),
    ...files.filter((file) => first === undefined || !everyChange.includes(file)),
    ...fullForm.map((file) => `${file} (full form)`),
  ]
  return lines.map((line) => `  ${line}`).join('\n')
}
