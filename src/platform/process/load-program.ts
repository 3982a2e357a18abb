/**
 * Loads a program from its scripts in `dist/programs`, with V8's bytecode from an earlier run. Node.js's own compile cache holds only
 * top-level code, which is a small part of what a start compiles. It still serves the packages that a script requires.
 *
 * The image has a trained cache next to each script. Elsewhere a program fills caches in the user's private directory as it runs.
 * A cache only saves time: without a usable one, V8 compiles the script. `NODE_DEBUG=keelson` prints which caches are used.
 */
import type vm from 'node:vm'
import { isTraining } from '../io/training.ts'
import { isSystemError, openPrivateDirectory } from './cache-directory.ts'
import { hashScript, readCodeCache, writeCodeCache } from './code-cache.ts'
import { requireBuiltin } from './require-builtin.ts'
import { requireSupportedNode } from './require-node.ts'

const { isAscii } = requireBuiltin('node:buffer')
const { readFileSync } = requireBuiltin('node:fs')
const nodeModule = requireBuiltin('node:module')
const { tmpdir } = requireBuiltin('node:os')
const { join } = requireBuiltin('node:path')
const { fileURLToPath } = requireBuiltin('node:url')
const { debuglog } = requireBuiltin('node:util')
const { Script } = requireBuiltin('node:vm')

/**
 * Adds the functions that have run so far to the user's caches, unless these already cover the workload. Does nothing after the program
 * has changed a V8 flag.
 * @param workload one of a fixed set of names
 */
export type SaveCodeCache = (workload: string) => void

export interface LoadedProgram<Exports> {
  readonly exports: Exports
  readonly saveCodeCache: SaveCodeCache
}

/** The value of a script, as `scripts/bundle-programs.ts` writes it. The function returns the exports of the script's entry point. */
type ScriptFunction = (require: NodeJS.Require, path: string, load: LoadScript, sharedModules?: object) => unknown
type LoadScript = (name: string, sharedModules?: object) => unknown

interface Source {
  readonly path: string
  readonly text: string
  readonly hash: number
}

interface CompiledScript {
  readonly script: vm.Script
  readonly hash: number
  readonly workloads: string[]
}

const debug = debuglog('keelson')
/** Windows has no user IDs, and so gets no cache. */
const uid = process.geteuid?.()
/** Identifies V8's current flags. A run with a trained cache never needs that, and is spared loading the module. */
const readFlagsTag = (): number => requireBuiltin('node:v8').cachedDataVersionTag()

/** @param importModules loads the same program from its separate modules, which is slower */
export async function loadProgram<Exports>(
  name: 'keelson' | 'keelsonctl',
  importModules: () => Promise<Exports>,
): Promise<LoadedProgram<Exports>> {
  requireSupportedNode(name)
  // A script loads packages with `require`, which `--no-experimental-require-module` forbids for those that are ES modules.
  if (!process.features.require_module) return { exports: await importModules(), saveCodeCache: () => undefined }
  const directory = openUserDirectory()
  if (directory !== undefined) nodeModule.enableCompileCache(directory)
  const savers: SaveCodeCache[] = []
  const load: LoadScript = (scriptName, sharedModules) => {
    const path = fileURLToPath(new URL(`../../../dist/programs/${scriptName}.cjs`, import.meta.url))
    const require = nodeModule.createRequire(path)
    // Node.js applies source maps only to the modules that it loads itself.
    const needsSourceMap = process.sourceMapsEnabled || process.env['NODE_V8_COVERAGE']
    if (needsSourceMap) return (require(path) as ScriptFunction)(require, path, load, sharedModules)

    const source = readSource(path)
    const trainedPath = `${path}.cache`
    let compiled = compileWithCache(source, trainedPath)
    if (compiled === undefined && directory !== undefined) {
      // Each installation has its own caches, one for each set of V8 flags.
      const flagsTag = readFlagsTag()
      const userPath = join(directory, `${scriptName}-${hashScript(path)}-${flagsTag}.cache`)
      const own = compileWithCache(source, userPath) ?? compile(source)
      savers.push((workload) => saveUserCache(own, userPath, flagsTag, workload))
      compiled = own
    }
    compiled ??= compile(source)
    if (isTraining) saveTrainedCacheAtExit(compiled, trainedPath)
    return (compiled.script.runInThisContext() as ScriptFunction)(require, path, load, sharedModules)
  }
  const saveCodeCache: SaveCodeCache = (workload) => {
    // Otherwise Node.js writes its new entries only at a regular exit.
    nodeModule.flushCompileCache()
    for (const save of savers) save(workload)
  }
  return { exports: load(name) as Exports, saveCodeCache }
}

/** Follows the variables of Node.js's compile cache. */
function openUserDirectory(): string | undefined {
  if (uid === undefined || isTraining || process.env['NODE_DISABLE_COMPILE_CACHE'] !== undefined) return undefined
  const chosen = process.env['NODE_COMPILE_CACHE']
  return (chosen && openPrivateDirectory(chosen, uid)) || openPrivateDirectory(tmpdir(), uid)
}

function readSource(path: string): Source {
  const file = readFileSync(path)
  // Node.js keeps a large Latin-1 string outside the heap, where it does not raise the garbage collector's thresholds.
  return { path, text: file.toString(isAscii(file) ? 'latin1' : 'utf8'), hash: hashScript(file) }
}

/** Returns undefined unless the cache is valid, and V8 accepts it. */
function compileWithCache({ path, text, hash }: Source, cachePath: string): CompiledScript | undefined {
  const cache = uid === undefined ? undefined : readCodeCache(cachePath, hash, uid)
  if (cache === undefined) return undefined
  const script = new Script(text, { filename: path, cachedData: cache.data })
  debug('V8 %s the code cache %s', script.cachedDataRejected ? 'rejected' : 'accepted', cachePath)
  return script.cachedDataRejected ? undefined : { script, hash, workloads: [...cache.workloads] }
}

function compile({ path, text, hash }: Source): CompiledScript {
  debug('no usable code cache for %s', path)
  return { script: new Script(text, { filename: path }), hash, workloads: [] }
}

function saveTrainedCacheAtExit({ script, hash }: CompiledScript, path: string): void {
  const flagsTag = readFlagsTag()
  process.on('exit', () => {
    try {
      if (readFlagsTag() !== flagsTag) throw new Error('the program has changed a V8 flag')
      writeCodeCache(path, hash, { data: script.createCachedData(), workloads: [] })
    } catch (error) {
      // An exception in a listener of `exit` would not change the exit code.
      process.stderr.write(`cannot save ${path}: ${error}\n`)
      process.exitCode = 1
    }
  })
}

/** @param flagsTag the flags under which the script was compiled */
function saveUserCache(
  { script, hash, workloads }: CompiledScript,
  path: string,
  flagsTag: number,
  workload: string,
): void {
  if (workloads.includes(workload) || readFlagsTag() !== flagsTag) return
  workloads.push(workload)
  try {
    writeCodeCache(path, hash, { data: script.createCachedData(), workloads })
  } catch (error) {
    if (!isSystemError(error)) throw error
    debug('cannot write the code cache: %s', error)
  }
}
