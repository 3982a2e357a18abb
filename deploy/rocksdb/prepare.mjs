/** Makes RocksDB usable on this machine: compiles it if no prebuilt binary fits, and checks that it loads. */
import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { compileModule, needsCompiling, toolchainProblem } from './native-modules.mjs'

const usage = `usage: node deploy/rocksdb/prepare.mjs [--compile]

Compiles RocksDB if this platform has no prebuilt binary. --compile compiles it in any case.
Run it as the owner of the installation. CXX, CXXFLAGS and JOBS are passed to the build.`

async function main() {
  const { values } = parseArgs({ options: { compile: { type: 'boolean' }, help: { type: 'boolean' } } })
  if (values.help) return console.log(usage)
  if (values.compile || needsCompiling()) {
    const problem = toolchainProblem()
    if (problem !== undefined) throw new Error(problem)
    await compileModule()
  }
  const loader = new URL('../../dist/storage/engine/rocksdb/loader.js', import.meta.url)
  if (!existsSync(loader)) return console.log('Keelson is not built here, so RocksDB was not loaded')
  const { readRocksDbVersion } = await import(loader)
  console.log(`RocksDB loads: version ${readRocksDbVersion()}, under Node.js ${process.versions.node}`)
}

try {
  await main()
} catch (error) {
  console.error(`keelson: ${error.message}`)
  if (error.code === 'EACCES') console.error('keelson: run this command as the owner of the installation')
  process.exitCode = 1
}
