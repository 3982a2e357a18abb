/** Finds the changed files, and applies the table of `changes.mjs` to them. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { always, rows } from './changes.mjs'
import { hasVariants, root, testFiles } from './sources.mjs'
import { stageOf, stages } from './stages.mjs'

const everyChange = testFiles.filter((file) => !stages[stageOf(file)].nightly)

/**
 * The files that differ from the commit at which HEAD left `base`, committed or not. A renamed file counts under both names.
 * @param base by default `origin/main`, or `main` in a repository without that branch
 */
export function changedPaths(base, cwd = root) {
  const git = (...args) => spawnSync('git', args, { cwd, encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY })
  const name = base ?? (git('rev-parse', '--verify', 'origin/main').status === 0 ? 'origin/main' : 'main')
  const output = (...args) => {
    const { status, stdout, stderr, error } = git(...args)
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

const importsOf = new Map()

function imports(file, path) {
  if (!importsOf.has(file)) {
    const matches = readFileSync(join(root, file), 'utf8').matchAll(/from '(\.[^']+)'/g)
    importsOf.set(
      file,
      [...matches].map(([, target]) => posix.join(file, '..', target)),
    )
  }
  return importsOf.get(file).includes(path)
}

/**
 * The tests of the file's module or test directory, and the tests that import the file. Many process tests import sources only as
 * tools, so a source file selects just the unit tests among them.
 */
function testsNear(path) {
  const [directory] = /^(?:src\/[^/]+|test\/e2e|src|test)\/[^/]+\//.exec(path) ?? []
  if (directory === undefined) return []
  const candidates = path.startsWith('src/') ? everyChange.filter((file) => file.startsWith('src/')) : testFiles
  return [
    ...everyChange.filter((file) => file.startsWith(directory)),
    ...candidates.filter((file) => imports(file, path)),
  ]
}

function testsOf({ features = [], tests = [] }) {
  return [...features.map((name) => `test/e2e/${name}/`), ...tests].flatMap((start) =>
    testFiles.includes(start) ? [start] : everyChange.filter((file) => file.startsWith(start)),
  )
}

/** Returns what one changed file needs. */
function needsOf(path) {
  if (testFiles.includes(path))
    return path.startsWith('test/k8s/') || hasVariants(path) ? { full: [path] } : { files: [path] }
  if (path.endsWith('.test.ts')) return {}
  if (/^(src|test)\/(.*\/)?README\.md$/.test(path)) return {}
  const matching = rows.filter(({ paths }) => paths.some((start) => path.startsWith(start)))
  return {
    everything: matching.length === 0 || matching.some(({ everything }) => everything),
    files: [...testsNear(path), ...matching.flatMap(testsOf)],
    full: matching.flatMap(({ kubernetes = [] }) => kubernetes.map((start) => `test/k8s/${start}`)),
  }
}

export function selectTests(paths) {
  const needs = paths.map(needsOf)
  const needEverything = paths.filter((_, i) => needs[i].everything)
  const wanted = new Set([
    ...(needEverything.length > 0 ? everyChange : always),
    ...needs.flatMap(({ files = [] }) => files),
  ])
  const starts = needs.flatMap(({ full = [] }) => full)
  const fullForm = testFiles.filter((file) => starts.some((start) => file.startsWith(start)))
  return { needEverything, files: testFiles.filter((file) => wanted.has(file) && !fullForm.includes(file)), fullForm }
}

export function describeSelection({ needEverything, files, fullForm }) {
  const [first] = needEverything
  const lines = [
    'lint and types',
    ...(first === undefined ? [] : [`all stages of every change, because of ${first}`]),
    ...files.filter((file) => first === undefined || !everyChange.includes(file)),
    ...fullForm.map((file) => `${file} (full form)`),
  ]
  return lines.map((line) => `  ${line}`).join('\n')
}
