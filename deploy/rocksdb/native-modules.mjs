/**
 * Fills `dist/native`, from which `src/storage/engine/rocksdb/loader.ts` loads RocksDB.
 *
 * Keelson's package contains the binaries of the `rocksdb` package instead of depending on it at run time, because a package cannot
 * stop its user's npm from running the install script of a dependency. See "Packaging RocksDB" in docs/internals/decisions.md.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileRocksDb, missingTools } from './compile.mjs'
import { enableChecksumsInBinary } from './iterator-checksums.mjs'
import { markSymbolic } from './mark-symbolic.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))
const directory = join(root, 'dist/native')
export const version = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).devDependencies.rocksdb
/** The version and its patches. Release 0.3 compiled the same version without `iterator-checksums.mjs`. */
const buildName = `${version}-checksums`
const platform = `${process.platform}-${process.env.npm_config_arch || process.arch}`
const compiled = join(directory, `compiled-${platform}.node`)
/** The result of `system-binding.mjs`. */
const system = join(directory, `system/${platform}.node`)
const prebuiltPlatforms = ['linux-x64', 'darwin-x64', 'darwin-arm64']

/** Where `cross-compile.mjs` stores its result. Unlike `dist`, the directory outlasts a clean build. */
export const crossCompiled = join(root, `deploy/rocksdb/built/linux-arm64-${buildName}.node`)

const licenses = [
  'LICENSE',
  'deps/rocksdb/rocksdb/LICENSE.Apache',
  'deps/rocksdb/rocksdb/LICENSE.leveldb',
  'deps/snappy/snappy-1.1.7/COPYING',
]

/** Copies the prebuilt binaries and their licenses from the `rocksdb` package in `project/node_modules`, and the cross-compiled one. */
export function copyPrebuiltModules(project) {
  const read = (path) => readFileSync(join(project, 'node_modules/rocksdb', path))
  const versionFile = join(directory, 'VERSION')
  // A module compiled from other sources must not be loaded.
  if (existsSync(versionFile) && readFileSync(versionFile, 'utf8') !== buildName) rmSync(directory, { recursive: true })
  mkdirSync(directory, { recursive: true })
  store(
    'linux-x64.node',
    markSymbolic(enableChecksumsInBinary(read('prebuilds/linux-x64/node.napi.glibc.node'), 'glibc')),
  )
  store('linux-x64-musl.node', enableChecksumsInBinary(read('prebuilds/linux-x64/node.napi.musl.node'), 'musl'))
  store('darwin.node', read('prebuilds/darwin-x64+arm64/node.napi.node'))
  if (existsSync(crossCompiled)) store('linux-arm64.node', readFileSync(crossCompiled))
  store(
    'LICENSES.txt',
    Buffer.from(licenses.map((path) => `rocksdb ${version}: ${path}\n\n${read(path)}`).join('\n\n')),
  )
  store('VERSION', Buffer.from(buildName))
}

/** Replaces by rename, because a running member may have the old file mapped. */
function store(name, bytes) {
  const path = join(directory, name)
  if (existsSync(path) && readFileSync(path).equals(bytes)) return
  writeFileSync(`${path}.${process.pid}`, bytes)
  renameSync(`${path}.${process.pid}`, path)
}

/** True if this platform has neither a prebuilt module nor one compiled earlier. Members do not run on Windows. */
export function needsCompiling() {
  if (process.platform === 'win32' || prebuiltPlatforms.includes(platform) || [compiled, system].some(existsSync))
    return false
  // A release also contains a module for arm64, which needs glibc.
  return !existsSync(join(directory, `${platform}.node`)) || existsSync('/etc/alpine-release')
}

/** Says which build tools are missing and how to get them, or returns undefined if RocksDB can be compiled here. */
export function toolchainProblem() {
  const missing = missingTools()
  if (missing.length === 0) return undefined
  return (
    `cannot compile RocksDB for ${platform}: ${missing.join(', ')} not found. ` +
    'Install python3, make and g++ (Debian and Ubuntu: apt-get install python3 make g++), or start with --storage-engine=memory.'
  )
}

/** Compiles the module for this machine. The loader prefers it to a prebuilt one. */
export async function compileModule() {
  console.error(`keelson: compiling RocksDB for ${platform}. This is needed once and takes about ten minutes.`)
  await compileRocksDb(version, compiled)
  console.error(`keelson: compiled ${compiled}`)
}
