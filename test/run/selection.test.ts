import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { mutants } from '../mutants/mutants.ts'
import { mutants as clusterMutants } from '../sim/cluster/mutants.ts'
import { mutants as repairMutants } from '../sim/cluster/repair/mutants.ts'
import { mutants as replicaMutants } from '../sim/replica/mutants.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { always, rows } from './changes.ts'
import { changedPaths, selectTests } from './selection.ts'
import { hasVariants, root, testFiles } from './sources.ts'
import { stageOf, stages } from './stages.ts'

const everyChange = testFiles.filter((file) => !stages[stageOf(file)]?.nightly)

function selects(path: string, file: string): boolean {
  const { files, fullForm } = selectTests([path])
  return files.includes(file) || fullForm.includes(file)
}

test("each mutant's file selects the test that kills it", () => {
  const simulated = {
    'test/sim/cluster/simulation.test.ts': Object.values(clusterMutants).flat(),
    'test/sim/cluster/repair/repair.test.ts': Object.values(repairMutants).flatMap(({ patches }) => patches),
    'test/sim/replica/simulation.test.ts': Object.values(replicaMutants).flatMap(({ patches }) => patches),
  }
  const all = [
    ...mutants,
    ...Object.entries(simulated).flatMap(([test, patches]) => patches.map((patch) => ({ patch, test }))),
  ]
  const missed = all.filter(({ patch, test }) => !selects(patch.file, test))
  assert.deepEqual([...new Set(missed.map(({ patch, test }) => `${patch.file} -> ${test}`))], [])
})

test('a page selects the tests that read it', () => {
  const missed = testFiles.flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(/'(?:\.\.\/)*(docs\/[\w/-]+\.md)'/g)]
      .filter(([, page = '']) => !selects(page, file))
      .map(([, page]) => `${page} -> ${file}`),
  )
  assert.deepEqual(missed, [])
})

test('every path in the table matches a file', () => {
  const exists = (start: string) => {
    const end = start.lastIndexOf('/') + 1
    const directory = join(root, start.slice(0, end))
    return existsSync(directory) && readdirSync(directory).some((name) => name.startsWith(start.slice(end)))
  }
  const hasTest = (start: string) => testFiles.includes(start) || everyChange.some((file) => file.startsWith(start))
  const unmatched = [...rows, { paths: [], tests: always }].flatMap(
    ({ paths, features = [], tests = [], full = [], kubernetes = [] }) => [
      ...[...paths, ...kubernetes.map((start) => `test/k8s/${start}`)].filter((start) => !exists(start)),
      ...[...tests, ...full, ...features.map((name) => `test/e2e/${name}/`)].filter((start) => !hasTest(start)),
    ],
  )
  assert.deepEqual(unmatched, [])
})

test('every process test and Kubernetes test belongs to a feature', () => {
  assert.deepEqual(
    testFiles.filter((file) => /^test\/(e2e|k8s)\/[^/]+$/.test(file)),
    [],
  )
})

test('an unlisted path selects all stages of every change, also next to a listed one', () => {
  for (const path of ['package.json', 'new/file.ts', 'src/new/file.ts', 'src/base/fifo.ts', 'test/run/ci.ts'])
    assert.deepEqual(selectTests(['SECURITY.md', path]), { needEverything: [path], files: everyChange, fullForm: [] })
})

test('a fix outside the core selects its feature and its unit tests, and no other feature', () => {
  for (const [path, feature, unitTest] of [
    ['src/tools/keelsonctl/keys/get.ts', 'cli', 'src/tools/keelsonctl/program.test.ts'],
    ['src/platform/tls/pem.ts', 'security', 'src/platform/tls/handshake.test.ts'],
  ] as const) {
    const { files } = selectTests([path])
    assert.deepEqual(new Set(files.flatMap((file) => /^test\/e2e\/(\w+)/.exec(file)?.[1] ?? [])), new Set([feature]))
    assert.ok(files.includes(unitTest))
  }
})

test('a changed test runs whatever its stage, in its full form, and a deleted test does not', () => {
  const nightly = 'test/chaos/chaos.test.ts'
  const kubernetes = 'test/k8s/backup/restore.test.ts'
  assert.deepEqual(selectTests([nightly, kubernetes, 'src/base/deleted.test.ts']), {
    needEverything: [],
    files: [nightly, ...always].sort(),
    fullForm: [kubernetes],
  })
})

test('a changed source runs the tests of its own directory, and those that its row names, in their full form', () => {
  assert.ok(selectTests(['src/server/replica/replica.ts']).fullForm.includes('test/sim/replica/simulation.test.ts'))
  const sibling = everyChange.find((file) => file.startsWith('src/operations/') && hasVariants(file)) ?? assert.fail()
  assert.ok(selectTests([join(dirname(sibling), 'new.ts')]).fullForm.includes(sibling))
})

test("a change to the core runs its module's tests and the short simulations, and no full form", () => {
  const { needEverything, files, fullForm } = selectTests(['src/state/mvcc/read/range.ts'])
  assert.deepEqual([needEverything, fullForm], [[], []])
  for (const file of ['test/sim/cluster/simulation.test.ts', 'src/state/mvcc/store.integration.test.ts'])
    assert.ok(files.includes(file), file)
})

test('a changed helper selects its tests in their full form, also through another helper', () => {
  assert.ok(selects('test/chaos/watcher.ts', 'test/chaos/chaos.test.ts'))
  assert.ok(selectTests(['test/k8s/loaded-set.ts']).fullForm.includes('test/k8s/recovery/faults.test.ts'))
})

test("a branch's changes include commits, edits, new files and both names of a moved file", (t) => {
  const cwd = testDirectory(t)
  const env = { PATH: process.env['PATH'] }
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd,
      env,
      stdio: 'pipe',
    })
  const commit = (...names: string[]) => {
    for (const name of names) writeFileSync(join(cwd, name), name)
    git('add', '.')
    git('commit', '--message=test')
  }
  git('init', '--initial-branch=main')
  commit('edited', 'old', 'same')
  git('branch', 'fix')
  commit('later on main')
  git('switch', 'fix')
  git('mv', 'old', 'moved')
  commit()
  for (const name of ['edited', 'új file']) writeFileSync(join(cwd, name), '')
  assert.deepEqual(changedPaths(undefined, cwd), { base: 'main', paths: ['edited', 'moved', 'old', 'új file'] })
  assert.deepEqual(changedPaths('HEAD', cwd).paths, ['edited', 'új file'])
  assert.throws(() => changedPaths('mian', cwd), /cannot compare with "mian".*name a branch or commit/)
})
