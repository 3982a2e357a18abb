/**
 * Loads the native module of the `rocksdb` package from `dist/native`, which the scripts in `deploy/rocksdb` fill.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { errorMessage } from '../../../base/error-message.ts'
import { StorageError } from '../storage-error.ts'
import type { RocksDbBinding } from './binding.ts'

/** The package root, from `src/storage/engine/rocksdb` as well as from `dist/storage/engine/rocksdb`. */
const root = fileURLToPath(new URL('../../../..', import.meta.url))
const directory = join(root, 'dist/native')

const compileAdvice =
  `To compile it, run \`node ${join(root, 'deploy/rocksdb/prepare.mjs')} --compile\`, which runs node-gyp with ` +
  "CXXFLAGS='-include cstdint' (needs python3, make and g++; about ten minutes). Or start with --storage-engine=memory."

let loaded: RocksDbBinding | undefined

/** @throws StorageError `NotLoadable`, with the cause and the remedy */
export function loadRocksDb(): RocksDbBinding {
  loaded ??= load(findModule())
  return loaded
}

/** The version of the loaded library. The package's own module does not report one. @throws like `loadRocksDb` */
export function readRocksDbVersion(): string {
  return loadRocksDb().version ?? '6.17.3'
}

/** The image's module, which links the system's RocksDB, comes first. Then comes one that was compiled on this machine. */
function findModule(): string {
  if (!existsSync(directory)) {
    throw new StorageError(
      'NotLoadable',
      '',
      `${directory} is missing: run \`npm run build\` in ${root}, or reinstall Keelson`,
    )
  }
  // npm_config_arch overrides the architecture, as it does for node-gyp.
  const platform = `${process.platform}-${process.env['npm_config_arch'] || process.arch}`
  const found = [`system/${platform}.node`, `compiled-${platform}.node`, prebuiltName(platform)]
    .map((name) => join(directory, name))
    .find(existsSync)
  if (found === undefined) {
    throw new StorageError('NotLoadable', '', `RocksDB has no native module for ${platform}. ${compileAdvice}`)
  }
  return found
}

function prebuiltName(platform: string): string {
  // One universal binary covers Intel and Apple silicon.
  if (process.platform === 'darwin') return 'darwin.node'
  return existsSync('/etc/alpine-release') ? `${platform}-musl.node` : `${platform}.node`
}

function load(path: string): RocksDbBinding {
  const module = { exports: {} }
  try {
    process.dlopen(module, path)
  } catch (error) {
    const reason = errorMessage(error)
    throw new StorageError('NotLoadable', '', `cannot load RocksDB from ${path}: ${reason}. ${compileAdvice}`, error)
  }
  return module.exports as RocksDbBinding
}
