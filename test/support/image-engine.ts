/**
 * The image's storage engine, for tests outside the image: the same binding, linked against conda-forge's build of the same RocksDB
 * release. Debian 13's own library needs a newer C library than many machines have. `npm run suite -- image` tests that one.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createCondaEnvironment } from './conda.ts'
import { cacheDirectory, installOnce, isInstalled, step } from './install.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const script = join(root, 'deploy/rocksdb/system-binding.mjs')
const packages = join(root, 'test/consumers/packages/rocksdb.conda.txt')
const library = cacheDirectory('rocksdb', packages)
const built = cacheDirectory('image-engine', packages, script)

export const imageEngineVersion = '9.10.0'
export const missingImageEngine =
  !isInstalled(built) &&
  "the image's engine is not built: run `npm run tools -- image-engine`, which needs g++ and conda"

/** Where the loader of the build in `tree` looks for the module. */
export const imageEngineDirectory = (tree = root): string => join(tree, 'dist/native/system')

/** The libraries lie next to the module, so that it also loads for another user, and in a pod that mounts only `dist`. */
export function buildImageEngine(): boolean {
  const compile = (): boolean => {
    const module = join(built, `${process.platform}-${process.arch}.node`)
    if (!step(process.execPath, [script, module, `-I${library}/include`, `-L${library}/lib`, '-Wl,-rpath,$ORIGIN']))
      return false
    const linked = execFileSync('ldd', [module], { encoding: 'utf8', env: { LD_LIBRARY_PATH: join(library, 'lib') } })
    for (const [, name = '', path = ''] of linked.matchAll(/(\S+) => (\S+)/g))
      if (path.startsWith(library)) copyFileSync(path, join(built, name))
    return true
  }
  return installOnce(library, () => createCondaEnvironment(library, packages)) && installOnce(built, compile)
}

/** Makes the build in `tree` run the image's engine. */
export function addImageEngine(tree = root): void {
  cpSync(built, imageEngineDirectory(tree), { recursive: true })
}

export function removeImageEngine(tree = root): void {
  rmSync(imageEngineDirectory(tree), { recursive: true, force: true })
}

/** Copies this build into the new directory `tree`, with the given engine. Returns the server program. */
export function copyBuild(tree: string, engine: 'image' | 'package'): string {
  mkdirSync(tree)
  for (const name of ['dist', 'package.json']) cpSync(join(root, name), join(tree, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(tree, 'node_modules'))
  removeImageEngine(tree)
  if (engine === 'image') addImageEngine(tree)
  return join(tree, 'dist/cli/keelson.js')
}
