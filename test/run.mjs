/**
 * Runs every `*.test.ts` under `src/`, `test/` and `scripts/`, or under the given directories and files. `npm test --
 * src/consensus/raft` runs one module. Other options go to Node's test runner (`--test-name-pattern ...`).
 *
 * The tests listed in `long` run only with `--all`, or when they or their directory are named, as in CI.
 *
 * Most files in `test/` spend most of their time waiting, so more files run concurrently than there are processors.
 * `--test-concurrency=N` overrides the number.
 *
 * A file that runs for more than 15 minutes is treated as hung and fails by name, instead of blocking the run.
 * `--test-timeout=MS` overrides the limit.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compile } from './run/compile.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
/** The most resource-intensive tests, in descending order. */
const first = ['test/k8s', 'test/chaos', 'test/clients', 'test/e2e', 'test']

/** The tests that use most of the suite's CPU time. Without them, `npm test` stays under ten minutes on two cores. */
const long = [
  'test/bench/go-client/',
  'test/chaos/archive',
  'test/chaos/chaos',
  'test/chaos/file-snapshot',
  'test/chaos/sudden-end',
  'test/client-failover/',
  'test/clients/',
  'test/console/',
  'test/consumers/',
  'test/deploy/rocksdb',
  'test/e2e/archive',
  'test/e2e/audit-log',
  'test/e2e/chart-scripts',
  'test/e2e/clients',
  'test/e2e/cluster-members',
  'test/e2e/cluster-recovery',
  'test/e2e/cluster-refusals',
  'test/e2e/crash',
  'test/e2e/data-transfers',
  'test/e2e/etcd-files',
  'test/e2e/explorer',
  'test/e2e/fast-path',
  'test/e2e/faults',
  'test/e2e/file-snapshots',
  'test/e2e/hygiene',
  'test/e2e/keelsonctl',
  'test/e2e/large-values',
  'test/e2e/log-catch-up',
  'test/e2e/managed',
  'test/e2e/memory',
  'test/e2e/operator-mistakes',
  'test/e2e/package',
  'test/e2e/quotas',
  'test/e2e/regions',
  'test/e2e/replica',
  'test/e2e/restore',
  'test/e2e/shortages',
  'test/e2e/snapshot-store',
  'test/e2e/space',
  'test/e2e/stores',
  'test/e2e/test-server',
  'test/e2e/tls',
  'test/k8s/',
  'test/replica/',
  'test/sim/cluster/',
  'test/sim/disks/',
  'test/sim/regions/',
  'test/sim/replica/',
  'test/tls/',
]

const options = process.argv.slice(2).filter((word) => word.startsWith('-') && word !== '--all')
const places = process.argv.slice(2).filter((word) => !word.startsWith('-'))

/** Returns the value of the last `--name=N` option. */
function numberOf(name, otherwise) {
  const word = options.findLast((option) => option.startsWith(`${name}=`))
  return word === undefined ? otherwise : Number(word.slice(name.length + 1))
}

function turnOf(file) {
  const turn = first.findIndex((place) => file.startsWith(join(place, '/')))
  return turn === -1 ? first.length : turn
}

function testsBelow(place) {
  const path = join(root, place)
  if (!existsSync(path)) {
    console.error(`no such file or folder: ${place}`)
    process.exit(1)
  }
  if (statSync(path).isFile()) return [place]
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) => {
    const below = join(place, entry.name)
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : testsBelow(below)
    return entry.name.endsWith('.test.ts') ? [below] : []
  })
}

const found = (places.length > 0 ? places : ['src', 'scripts', 'test'])
  .flatMap(testsBelow)
  .sort()
  .sort((a, b) => turnOf(a) - turnOf(b))
const all = places.length > 0 || process.argv.includes('--all')
const files = all ? found : found.filter((file) => !long.some((start) => file.startsWith(join(start))))
if (!all) console.log(`${found.length - files.length} long files are left to \`npm test -- --all\`: ${long.join(' ')}`)
if (files.length === 0) {
  console.error(`no tests below ${places.join(' ')}`)
  process.exit(1)
}
await compile()
const atOnce = numberOf('--test-concurrency', 2 * availableParallelism())
const timeoutMs = numberOf('--test-timeout', 15 * 60_000)
// Node.js 20 treats a file as a test too, and skips it entirely unless its name matches a pattern.
if (options.some((option) => option.startsWith('--test-name-pattern')))
  options.push('--test-name-pattern=\\.test\\.ts$')
const words = [...options, '--import', './test/run/use-compiled.mjs', 'test/run/files.mjs', atOnce, timeoutMs, ...files]
const child = spawn(process.execPath, words, {
  cwd: root,
  stdio: 'inherit',
  env: { ...process.env, KEELSON_VERIFY: process.env.KEELSON_VERIFY ?? '1' },
})
child.on('exit', (code, signal) => process.exit(signal === null ? code : 1))
