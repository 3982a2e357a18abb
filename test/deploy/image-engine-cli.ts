/**
 * `npm run suite -- image-engine [SCRIPT ARGS...]`: runs the engine's tests, or `npm run SCRIPT ARGS...`, while this work tree uses the
 * image's RocksDB. Run nothing else in the work tree meanwhile. `--build` only builds that engine.
 */
import { spawnSync } from 'node:child_process'
import { readRocksDbVersion } from '../../src/storage/engine/rocksdb/loader.ts'
import { addImageEngine, buildImageEngine, imageEngineVersion, removeImageEngine } from '../support/image-engine.ts'

const engineTests = [
  'src/storage/engine',
  'src/server/salvage',
  'src/server/member/start/restore-procedures.integration.test.ts',
]

function runOnImageEngine(words: readonly string[]): number {
  // The child gets these signals too. Without a handler, this process would exit before it has removed the engine.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => undefined)
  addImageEngine()
  try {
    const version = readRocksDbVersion()
    if (version !== imageEngineVersion)
      throw new Error(`RocksDB ${version} was loaded instead of ${imageEngineVersion}`)
    console.log(`RocksDB ${version}: npm run ${words.join(' ')}`)
    return spawnSync('npm', ['run', '--silent', ...words], { stdio: 'inherit' }).status ?? 1
  } finally {
    removeImageEngine()
  }
}

const words = process.argv.slice(2)
if (!buildImageEngine()) {
  console.error("cannot build the image's engine: it needs Linux, g++, and micromamba or conda on the PATH")
  process.exitCode = 1
} else if (words[0] !== '--build') {
  process.exitCode = runOnImageEngine(words.length > 0 ? words : ['test', '--', ...engineTests])
}
