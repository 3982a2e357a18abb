// @ts-check
/** npm's `prepare` script. It runs for `npm ci`, `npm install` and `npm pack` in a clone, and for an install from a git URL. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { scratchProject } from '../deploy/rocksdb/scratch-project.mjs'
import { markLockInstalled } from './install-stamp.mjs'

const root = realpathSync(fileURLToPath(new URL('..', import.meta.url)))
/** @type {typeof import('./manifest.ts').manifest} */
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/**
 * Works around `npm install --global <git URL>` leaving a dangling link.
 *
 * npm clones into its cache and runs a nested `npm install` there. The nested npm inherits `--global`, so it replaces the destination
 * with a link to the clone. The outer npm then runs this script, unpacks through the link, and deletes the clone. Restoring the
 * directory in between fixes that.
 *
 * The nested npm also deletes any dependencies that are already unpacked below the destination. `bundleDependencies` in package.json
 * prevents that: npm unpacks a package with a bundle before it starts on the other dependencies.
 */
function restoreGlobalDestination() {
  const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isNested } = process.env
  if (prefix === undefined || isNested || !basename(root).startsWith('git-clone')) return
  const destination = join(prefix, 'lib/node_modules', manifest.name)
  if (!existsSync(destination) || !lstatSync(destination).isSymbolicLink() || realpathSync(destination) !== root) return
  unlinkSync(destination)
  mkdirSync(destination)
}

/** npm silently packs without a bundled dependency that is not installed, as in a fresh clone. */
function installBundledDependencies() {
  const missing = manifest.bundleDependencies.filter((name) => !existsSync(join(root, 'node_modules', name)))
  if (missing.length === 0) return
  const scratch = scratchProject(missing.map((name) => `${name}@${manifest.dependencies[name]}`))
  for (const name of missing)
    cpSync(join(scratch, 'node_modules', name), join(root, 'node_modules', name), { recursive: true })
}

/** Spares a later `npm start` or `npm test` from repeating a complete `npm ci`. */
function recordInstallation() {
  const { npm_command: command, npm_config_omit: omitted, npm_config_dry_run: isDryRun } = process.env
  const hasDevDependencies = Object.keys(manifest.devDependencies).every((name) =>
    existsSync(join(root, 'node_modules', name)),
  )
  if (command === 'ci' && !omitted && !isDryRun && hasDevDependencies) markLockInstalled()
}

// npm runs this script on any Node.js, and one that cannot run the build would only report an unknown file extension.
if (!process.features.typescript) {
  console.error(
    `keelson needs Node.js 26 with TypeScript support; this is ${process.version}. Install it and try again.`,
  )
  process.exit(1)
}
execFileSync(process.execPath, [join(root, 'scripts/build.ts'), '--if-changed'], { stdio: ['ignore', 2, 2] })
installBundledDependencies()
restoreGlobalDestination()
recordInstallation()
