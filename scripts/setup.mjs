// @ts-check
/**
 * Prepares a clone: installs what package-lock.json names, provides RocksDB's native module, and with `--build` compiles `src/` to
 * `dist/`. Steps that are already done are skipped, so `npm start` and `npm test` call it every time.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isLockInstalled, markLockInstalled } from './install-stamp.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`keelson needs Node.js 26; this is ${process.version}. Install it and try again.`)
  process.exit(1)
}
// The full check is in TypeScript, which an older release line may be unable to load.
const { requireSupportedNode } = await import('../src/platform/process/require-node.ts')
requireSupportedNode('keelson')

/**
 * Runs a command in the repository, and exits if it fails.
 * @param {string} command
 * @param {readonly string[]} args
 */
function run(command, args) {
  const { status, error } = spawnSync(command, args, {
    cwd: root,
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  })
  if (error) console.error(`keelson: cannot run ${command}: ${error.message}`)
  if (status !== 0) process.exit(status ?? 1)
}

if (!isLockInstalled()) {
  console.error('keelson: installing packages (npm ci)')
  // Without scripts, because `prepare` would build even if --build is not given.
  run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund'])
  markLockInstalled()
}

// Imported after the version check, so that an old Node.js gets the message above and not a syntax error.
const { copyPrebuiltModules, needsCompiling, toolchainProblem } = await import('../deploy/rocksdb/native-modules.mjs')
copyPrebuiltModules(root)
if (process.argv.includes('--build')) {
  run(process.execPath, [join(root, 'scripts', 'build.ts'), '--if-changed'])
}
if (needsCompiling()) {
  const problem = toolchainProblem()
  // Not fatal: the memory engine, the client and keelsonctl work without RocksDB.
  if (problem !== undefined) console.error(`keelson: ${problem}`)
  else run(process.execPath, [join(root, 'deploy', 'rocksdb', 'prepare.mjs')])
}
