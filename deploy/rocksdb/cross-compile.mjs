/**
 * Cross-compiles RocksDB for linux-arm64, for which the `rocksdb` package has no binary. `npm run release` runs this script, and every
 * later build copies the result into `dist/native`. It needs Debian 12's `g++-aarch64-linux-gnu`, and the development dependencies.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileRocksDb, missingTools } from './compile.mjs'
import { copyPrebuiltModules, crossCompiled, version } from './native-modules.mjs'

const triplet = 'aarch64-linux-gnu'
/** The glibc of Amazon Linux 2023 and RHEL 9 is 2.34. Debian 12's toolchain cannot target an older one, because 2.34 absorbed libpthread. */
const glibcMinorMax = 34
const unityFileCount = 6
/** Sources that the binding never calls. They refer to code that the package does not compile. */
const unusedSource = /^rocksdb\/(tools\/|test_util\/(testutil|transaction_test_util))/

const env = {
  ...process.env,
  npm_config_arch: 'arm64',
  CXX: process.env.CXX || `${triplet}-g++`,
  AR: `${triplet}-ar`,
  // The optimization level of RocksDB's own release builds.
  CXXFLAGS: `-O2 -ffunction-sections -fdata-sections ${process.env.CXXFLAGS ?? ''}`,
  // A private libstdc++ does not depend on the distribution's version, and cannot clash with the symbols that Node.js exports.
  LDFLAGS: '-static-libstdc++ -Wl,--exclude-libs,ALL -Wl,-Bsymbolic -Wl,--gc-sections -s',
}

/**
 * Replaces RocksDB's source files with a few files that include them, as `make unity.a` does in RocksDB's own repository. Most of the time
 * of a normal build goes into compiling the same headers for each of 280 files.
 */
function useUnityBuild(packageDirectory) {
  const directory = join(packageDirectory, 'deps/rocksdb')
  const gyp = readFileSync(join(directory, 'rocksdb.gyp'), 'utf8')
  // The earlier lists are for single operating systems.
  const [list] = gyp.match(/'sources': \[[^\]]*\]/g).slice(-1)
  const sources = [...list.matchAll(/^[\s,]*'(\S+\.cc)'/gm)]
    .map(([, path]) => path)
    .filter((path) => !unusedSource.test(path))
  const perFile = Math.ceil(sources.length / unityFileCount)
  const names = Array.from({ length: unityFileCount }, (_, i) => `unity-${i}.cc`)
  for (const [i, name] of names.entries()) {
    const includes = sources.slice(i * perFile, (i + 1) * perFile).map((path) => `#include "${path}"\n`)
    writeFileSync(join(directory, name), includes.join(''))
  }
  writeFileSync(join(directory, 'rocksdb.gyp'), gyp.replace(list, `'sources': ${JSON.stringify(names)}`))
}

/** The linker accepts any undefined symbol in a shared object, so a missing one would crash a member when it is first called. */
function checkImports(module) {
  const symbols = execFileSync(`${triplet}-nm`, ['--dynamic', '--undefined-only', module], { encoding: 'utf8' })
  const unresolved = symbols.match(/\S*rocksdb\S*/g)
  if (unresolved !== null) throw new Error(`the module has unresolved symbols: ${unresolved.join(', ')}`)
  const tooNew = [...symbols.matchAll(/\S+@GLIBC_2\.(\d+)/g)].filter(([, minor]) => Number(minor) > glibcMinorMax)
  if (tooNew.length === 0) return
  throw new Error(
    `the module would not load with glibc 2.${glibcMinorMax}, because it needs ${tooNew.map(([symbol]) => symbol).join(', ')}. ` +
      'Compile it on Debian 12.',
  )
}

try {
  const missing = missingTools(env)
  if (missing.length > 0) {
    throw new Error(
      `cannot cross-compile RocksDB: ${missing.join(', ')} not found. On Debian 12, run: apt-get install python3 make g++-${triplet}`,
    )
  }
  await compileRocksDb(version, crossCompiled, { env, editSources: useUnityBuild, check: checkImports })
  copyPrebuiltModules(fileURLToPath(new URL('../..', import.meta.url)))
  console.error(`keelson: compiled ${crossCompiled}`)
} catch (error) {
  console.error(`keelson: ${error.message}`)
  process.exitCode = 1
}
