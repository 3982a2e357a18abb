/**
 * `npm run build`: compiles `src/` to `dist/`, bundles the programs and the console, and copies RocksDB's binaries.
 * With `--if-changed` it does nothing if `dist/` is up to date.
 *
 * If the development dependencies are not installed (`npm ci --omit=dev`, or `npm pack` in a fresh clone), the build installs the ones
 * it needs into a temporary directory.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { copyPrebuiltModules } from '../deploy/rocksdb/native-modules.mjs'
import { scratchProject } from '../deploy/rocksdb/scratch-project.mjs'
import { bundlePage, pagePackages } from './bundle-page.ts'
import { bundlePrograms } from './bundle-programs.ts'
import { writeCommonJsEntries } from './commonjs-entries.ts'
import { manifest } from './manifest.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const tools = ['typescript', 'rocksdb', ...pagePackages]

function run(what: string, cwd: string, command: string, args: readonly string[]): void {
  console.error(`keelson: ${what} (${[command, ...args].join(' ')})`)
  const { status, error } = spawnSync(command, args, {
    cwd,
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  })
  if (error) console.error(`keelson: cannot run ${command}: ${error.message}`)
  if (status !== 0) process.exit(status ?? 1)
}

function digestOfSources(): string {
  const sources = createHash('sha256').update(readFileSync(join(root, 'package-lock.json')))
  const walk = (folder: string): void => {
    for (const entry of readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) walk(path)
      else sources.update(`${path.slice(root.length)} `).update(readFileSync(path))
    }
  }
  walk(join(root, 'src'))
  return sources.digest('hex')
}

/** A temporary copy of the sources with the build tools. It is compiled without type checks, so it needs no other packages. */
function copyWithCompiler(): string {
  const specs = Object.entries({ ...manifest.dependencies, ...manifest.devDependencies })
    .filter(([name]) => tools.includes(name) || name.startsWith('@types/'))
    .map(([name, version]) => `${name}@${version}`)
  console.error('keelson: installing the build tools into a temporary directory')
  const copy = scratchProject(specs, { type: 'module' })
  for (const name of ['tsconfig.json', 'tsconfig.build.json', 'src']) {
    cpSync(join(root, name), join(copy, name), { recursive: true })
  }
  return copy
}

/** Removes the output of source files that have been moved or deleted, which would otherwise end up in the package. */
function dropOrphans(folder = ''): void {
  const outputs = join(root, 'dist', folder)
  for (const entry of existsSync(outputs) ? readdirSync(outputs, { withFileTypes: true }) : []) {
    if (folder === '' && entry.name === 'native') continue
    const source = join(root, 'src', folder, entry.name.replace(/\.(m?js(\.map)?|d\.m?ts)$/, ''))
    const endings = entry.isDirectory() ? [''] : ['.ts', '.js', '.mjs']
    if (!endings.some((ending) => existsSync(source + ending))) rmSync(join(outputs, entry.name), { recursive: true })
    else if (entry.isDirectory()) dropOrphans(join(folder, entry.name))
  }
}

/** Holds the digest of the sources that `dist/` was built from. */
const stamp = join(root, 'dist', '.keelson-setup')
const digest = digestOfSources()
if (!process.argv.includes('--if-changed') || !existsSync(stamp) || readFileSync(stamp, 'utf8') !== digest) {
  const compiler = join('node_modules', 'typescript', 'bin', 'tsc')
  const isHere = tools.every((name) => existsSync(join(root, 'node_modules', name)))
  const from = isHere ? root : copyWithCompiler()
  const options = ['-p', 'tsconfig.build.json', ...(isHere ? [] : ['--noCheck'])]
  // A build that fails may still have written some files, which a return to the earlier sources must replace.
  rmSync(stamp, { force: true })
  run('building', from, process.execPath, [join(from, compiler), ...options])
  dropOrphans()
  bundlePage(from)
  await bundlePrograms(from)
  writeCommonJsEntries(join(from, 'dist'))
  if (!isHere) cpSync(join(from, 'dist'), join(root, 'dist'), { recursive: true })
  copyPrebuiltModules(from)
  // npx sets the mode only when it first links a directory, so it would fail in a new clone at the same path.
  for (const program of Object.values(manifest.bin)) chmodSync(join(root, program), 0o755)
  writeFileSync(stamp, digest)
}
