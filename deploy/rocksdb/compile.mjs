/** Compiles the native module of the `rocksdb` package from source, for platforms without a prebuilt binary. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { enableChecksumsInSource } from './iterator-checksums.mjs'
import { scratchProject } from './scratch-project.mjs'

/**
 * RocksDB 6.17 uses `uint64_t` without including `<cstdint>`, which fails with GCC 13 and later. The language standard is fixed because
 * node-gyp would otherwise use that of the running Node.js; the binding only needs Node-API, which is plain C.
 */
const requiredFlags = '-include cstdint -std=gnu++17'
const bytesPerJob = 2 ** 30
const progressStepPercent = 5
const linesShownOnFailure = 40

/** The build tools that cannot be run on this machine. */
export function missingTools({ PYTHON, MAKE, CXX } = process.env) {
  const tools = [PYTHON || 'python3', MAKE || 'make', CXX || 'g++']
  // Through a shell, as make runs them: CXX may be `ccache g++`.
  return tools.filter((tool) => spawnSync(`${tool} --version`, { shell: true, stdio: 'ignore' }).status !== 0)
}

/**
 * Compiles `rocksdb@version` in a temporary directory, reports progress on stderr, and stores the module at `destination`.
 * `editSources` receives the package's directory before the build, and `check` the module's path before it is stored.
 */
export async function compileRocksDb(version, destination, { env = process.env, editSources, check } = {}) {
  // Fail now rather than after the compilation if the result cannot be stored.
  const staged = `${destination}.${process.pid}`
  mkdirSync(dirname(destination), { recursive: true })
  writeFileSync(staged, '')
  rmSync(staged)

  // npm puts its own copy of node-gyp on the PATH of a script.
  const work = scratchProject([`rocksdb@${version}`], { scripts: { gyp: 'node-gyp --directory=node_modules/rocksdb' } })
  // Ctrl-C also stops the compiler, which is in the same process group. Exiting normally removes the scratch project.
  process.once('SIGINT', () => process.exit(130))
  const build = join(work, 'node_modules/rocksdb/build')
  enableChecksumsInSource(dirname(build))
  editSources?.(dirname(build))
  await nodeGyp(work, env, ['configure', ...localHeaders()])
  await nodeGyp(work, env, ['build', `--jobs=${jobCount()}`], progressReporter(countObjects(build)))
  const module = join(build, 'Release/leveldown.node')
  check?.(module)
  copyFileSync(module, staged)
  renameSync(staged, destination)
}

/** Uses the headers that came with this Node.js, if any. Otherwise node-gyp downloads them. */
function localHeaders() {
  const prefix = resolve(process.execPath, '../..')
  return existsSync(join(prefix, 'include/node/node_api.h')) ? [`--nodedir=${prefix}`] : []
}

function jobCount() {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  return process.env.JOBS || Math.max(1, Math.min(availableParallelism(), Math.floor(memoryBytes / bytesPerJob)))
}

/** The number of object files listed in the makefiles that `node-gyp configure` wrote. */
function countObjects(build) {
  const makefiles = readdirSync(build, { recursive: true }).filter((name) => name.endsWith('.target.mk'))
  return makefiles.flatMap((name) => readFileSync(join(build, name), 'utf8').match(/^\t\S+\.o\b/gm) ?? []).length
}

function progressReporter(total) {
  let started = 0
  let nextPercent = 0
  return (line) => {
    // make prints one line for each source file: a summary or, in verbose mode, the command.
    if (!/^\s*CXX\(target\) | -o \S+\.o /.test(line)) return
    started++
    const percent = Math.floor((100 * started) / total)
    if (percent < nextPercent) return
    nextPercent = percent - (percent % progressStepPercent) + progressStepPercent
    console.error(`keelson: compiling RocksDB: ${percent}% (file ${started} of ${total})`)
  }
}

/** Runs node-gyp quietly. If it fails, the error contains the end of its output. */
async function nodeGyp(cwd, env, args, onLine = () => {}) {
  const child = spawn('npm', ['run', '--global=false', 'gyp', '--', ...args], {
    cwd,
    // -w: thousands of warnings about the old sources would bury an error.
    env: { ...env, CXXFLAGS: `${requiredFlags} -w ${env.CXXFLAGS ?? ''}` },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const output = []
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      output.push(line)
      onLine(line)
    })
  }
  const [code, signal] = await once(child, 'close')
  if (code === 0) return
  throw new Error(
    `node-gyp ${args[0]} failed (${signal ?? `exit code ${code}`}):\n${output.slice(-linesShownOnFailure).join('\n')}`,
  )
}
