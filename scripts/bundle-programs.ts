/**
 * Bundles the programs and their worker threads into `dist/programs`, one script each. Node.js then has no modules to resolve and link,
 * and a script's code cache can hold every function that a run calls (`src/platform/process/load-program.ts`). A module that is imported
 * dynamically is still evaluated only then. The scripts are not minified, so that stack traces stay readable.
 *
 * `keelson` reads its command line, may restart itself, and only then runs the server or a proxy. These two are subprograms with
 * scripts of their own, because loading the server's twice would add a tenth to a start. A subprogram gets the modules that it has in
 * common with `keelson` from there, so a process has one instance of each module. It follows that a process may load only one subprogram.
 *
 * A run reads and checks a whole script, and without a cache V8 also parses it. The rarer commands of `keelsonctl`, and everything else that it
 * imports only dynamically, are therefore a subprogram too.
 */
import assert from 'node:assert/strict'
import { readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, relative, resolve, sep } from 'node:path'
import type * as Esbuild from 'esbuild'
import { licensesOf } from './bundled-licenses.ts'

interface Script {
  readonly name: string
  /** Relative to `dist`. */
  readonly entry: string
}

interface Program extends Script {
  readonly subprograms: readonly { readonly name: string; readonly entries: readonly string[] }[]
  /** The name of the subprogram for everything else that the program imports only dynamically. */
  readonly lazyPart?: string
  /** The modules that are imported dynamically, but that most runs need one of. They belong to the first script. */
  readonly commonModules?: RegExp
}

interface BundleContext {
  readonly dist: string
  readonly build: (options: Esbuild.BuildOptions) => Promise<Esbuild.Metafile>
  readonly inlinesPackages: boolean
}

/** The source text to use for a module, by its path relative to `dist`. */
type Replacements = ReadonlyMap<string, string>

const programs: readonly Program[] = [
  {
    name: 'keelson',
    entry: 'cli/run-keelson.js',
    subprograms: [
      { name: 'keelson-server', entries: ['server/app/run-server.js'] },
      { name: 'keelson-proxy', entries: ['tools/proxy-programs/run-proxy.js'] },
    ],
  },
  {
    name: 'keelsonctl',
    entry: 'cli/run-keelsonctl.js',
    subprograms: [],
    lazyPart: 'keelsonctl-more',
    commonModules: /^tools\/keelsonctl\/(keys\/|endpoint\/|cluster\/member\.|help\/help\.)/,
  },
]
/** The entry points that load a program's script. */
const launchers = ['keelson', 'keelsonctl', 'kubectl-keelson']
const threads: readonly Script[] = [
  { name: 'bulk-thread', entry: 'server/member/bulk/thread.js' },
  { name: 'import-thread', entry: 'tools/keelsonctl/transfer/import-thread.js' },
]

/**
 * The packages that every run of a script loads, which the image inlines with their dependencies. The server's script must not inline
 * grpc-js, because the trace exporter needs the same instance. `keelsonctl-more` must use grpc-js only through the client, or it would load a second copy.
 */
const startPackages: Readonly<Record<string, readonly string[]>> = {
  keelson: ['convict'],
  'keelson-server': ['prom-client'],
  keelsonctl: ['@grpc/grpc-js'],
}
/** Loading this package takes 15 ms, and the one function that Keelson uses has ten lines, so every script and the client's package inline it. */
export const alwaysInlined = '@exodus/bytes/encoding-lite.js'
/** grpc-js loads this large package only for its channelz and ORCA services, which Keelson does not use. */
const neverInlined = '@grpc/proto-loader'

/** A script evaluates to a function. `require` returns the same function, which lets Node.js apply the source map. */
const banner = `((run) => typeof module === "object" ? (module.exports = run) : run)((function (require, __filename, __loadScript, __sharedModules) {
"use strict";
const module = {}, __scriptUrl = require("node:url").pathToFileURL(__filename);`
const footer = 'return module.exports;\n}));'

/**
 * Loads the modules in `dist`, or their replacements, which need not exist as files. Modules locate worker scripts and files through `import.meta.url`, so each keeps
 * its original URL.
 */
function loadModules(dist: string, scriptUrl: string, replacements: Replacements = new Map()): Esbuild.Plugin {
  const load = ({ path }: Esbuild.OnLoadArgs) => {
    if (!path.startsWith(dist + sep)) return undefined
    const name = relative(dist, path).replaceAll(sep, '/')
    const url = `new URL(${JSON.stringify(`../${name}`)}, ${scriptUrl}).href`
    return { contents: replacements.get(name) ?? readFileSync(path, 'utf8').replaceAll('import.meta.url', url) }
  }
  const setup = (build: Esbuild.PluginBuild) => {
    build.onResolve({ filter: /programs\/[\w-]+\.(index|loader)\.js$/ }, ({ path }) => ({ path: resolve(dist, path) }))
    build.onLoad({ filter: /\.m?js$/ }, load)
  }
  return { name: 'load-modules', setup }
}

/** Inlines the given packages with their dependencies, and leaves all others to Node.js. */
function inlineOnly(dist: string, packages: readonly string[]): Esbuild.Plugin {
  const classify = ({ path, importer }: Esbuild.OnResolveArgs) => {
    const isInlined = importer.startsWith(dist + sep) ? packages.includes(path) : path !== neverInlined
    return isInlined ? undefined : { external: true }
  }
  return { name: 'inline-only', setup: (build) => build.onResolve({ filter: /^[^./]/ }, classify) }
}

/** @returns the files that the script contains, relative to `dist` */
async function bundleScript(
  { dist, build, inlinesPackages }: BundleContext,
  { name, entry }: Script,
  replacements: Replacements,
): Promise<string[]> {
  const packages = [alwaysInlined, ...((inlinesPackages && startPackages[name]) || [])]
  const metafile = await build({
    entryPoints: [`./${entry}`],
    outfile: `programs/${name}.cjs`,
    format: 'cjs',
    // `import()` in a `vm.Script` is experimental, and `require` can load an ES module.
    supported: { 'dynamic-import': false },
    banner: { js: banner },
    footer: { js: footer },
    plugins: [loadModules(dist, '__scriptUrl', replacements), inlineOnly(dist, packages)],
  })
  return Object.keys(metafile.inputs)
}

/** Returns the key `FILE#NAME` of each export of a module. */
async function listExports({ dist, build }: BundleContext, file: string): Promise<string[]> {
  if (/^export (let|var) /m.test(readFileSync(join(dist, file), 'utf8')))
    throw new Error(`two scripts share ${file}, so it must not export a variable`)
  const options: Esbuild.BuildOptions = {
    entryPoints: [`./${file}`],
    bundle: false,
    format: 'esm',
    sourcemap: false,
    write: false,
  }
  const [output] = Object.values((await build(options)).outputs)
  assert(output !== undefined, `esbuild has no output for ${file}`)
  return output.exports.map((name) => `${file}#${name}`)
}

/** Returns a replacement for a module of another script, which calls the `getters` of the exports that are used. */
function buildStub(keys: readonly string[], getters: string): string {
  const exportOf = (key: string) =>
    `export const ${key.split('#')[1]} = /* @__PURE__ */ ${getters}[${JSON.stringify(key)}]()\n`
  return keys.map(exportOf).join('')
}

/** Returns the modules that a program evaluates at its start, and the other modules that those or its common modules import dynamically. */
async function traceImports(
  { build }: BundleContext,
  { entry, commonModules }: Program,
): Promise<{ eager: Set<string>; lazyEntries: string[] }> {
  const options: Esbuild.BuildOptions = {
    entryPoints: [`./${entry}`],
    format: 'esm',
    packages: 'external',
    sourcemap: false,
    write: false,
  }
  const { inputs } = await build(options)
  const importsOf = (file: string, kind: Esbuild.ImportKind) =>
    (inputs[file] ?? assert.fail(`esbuild has not read ${file}`)).imports
      .filter((each) => each.kind === kind && !each.external)
      .map(({ path }) => path)
  const withStaticImports = (roots: readonly string[]): Set<string> => {
    const files = new Set(roots)
    for (const file of files) for (const imported of importsOf(file, 'import-statement')) files.add(imported)
    return files
  }
  const common = withStaticImports([entry, ...Object.keys(inputs).filter((file) => commonModules?.test(file))])
  const dynamic = new Set([...common].flatMap((file) => importsOf(file, 'dynamic-import')))
  return { eager: withStaticImports([entry]), lazyEntries: [...dynamic].filter((file) => !common.has(file)) }
}

/**
 * Returns the source of a module that sets `target` to an object with a getter function for each export in `keys`. A module that is
 * evaluated anyway is imported statically, because V8 parses a module twice if `require` has put it into a function.
 */
function buildGetters(
  { dist }: BundleContext,
  target: string,
  keys: readonly string[],
  isEager: (file: string) => boolean,
): string {
  const imports: string[] = []
  const getters: string[] = []
  for (const [i, key] of keys.entries()) {
    const [file = '', name] = key.split('#')
    const path = JSON.stringify(join(dist, file))
    if (isEager(file)) imports.push(`import { ${name} as export${i} } from ${path}\n`)
    getters.push(`${JSON.stringify(key)}: () => ${isEager(file) ? `export${i}` : `require(${path}).${name}`},\n`)
  }
  return `${imports.join('')}${target} = {\n${getters.join('')}}\n`
}

/** @returns the files that the program's scripts contain */
async function bundleProgram(context: BundleContext, { lazyPart, ...program }: Program): Promise<string[]> {
  const { eager, lazyEntries } = await traceImports(context, program)
  const subprograms = lazyPart === undefined ? program.subprograms : [{ name: lazyPart, entries: lazyEntries }]
  const loaders = new Map(subprograms.flatMap(({ entries }) => entries.map((entry) => [entry, ''])))
  const files = await bundleScript(context, program, loaders)

  const shared = new Map<string, string>()
  for (const file of files.filter((each) => !each.startsWith('../') && !loaders.has(each)))
    shared.set(file, buildStub(await listExports(context, file), '__sharedModules'))
  const usedKeys = new Set<string>()
  for (const { name, entries } of subprograms) {
    const index = `programs/${name}.index.js`
    const loader = `programs/${name}.loader.js`
    const keys = await Promise.all(entries.map((entry) => listExports(context, entry)))
    const indexSource = buildGetters(context, 'export const getters', keys.flat(), () => entries.length === 1)
    files.push(...(await bundleScript(context, { name, entry: index }, new Map([...shared, [index, indexSource]]))))
    const script = readFileSync(join(context.dist, `programs/${name}.cjs`), 'utf8')
    for (const [, key = ''] of script.matchAll(/__sharedModules\["(.+?)"\]/g)) usedKeys.add(key)
    loaders.set(loader, `export const { getters } = __loadScript(${JSON.stringify(name)}, __sharedModules)`)
    const getters = `require(${JSON.stringify(join(context.dist, loader))}).getters`
    for (const [i, entry] of entries.entries()) loaders.set(entry, buildStub(keys[i] ?? [], getters))
  }
  const index = `programs/${program.name}.index.js`
  const getters = buildGetters(context, '__sharedModules', [...usedKeys], (file) => eager.has(file))
  loaders.set(index, `export * from ${JSON.stringify(join(context.dist, program.entry))}\n${getters}`)
  await bundleScript(context, { ...program, entry: index }, loaders)
  return files
}

/**
 * @param root the directory that contains `node_modules` and a compiled `dist`
 * @param inlinesPackages true for the image. In the npm package, `overrides` must be able to replace the other dependencies.
 */
export async function bundlePrograms(root: string, { inlinesPackages = false } = {}): Promise<void> {
  const dist = realpathSync(join(root, 'dist'))
  const esbuild: typeof Esbuild = createRequire(join(root, 'package.json'))('esbuild')
  const defaults: Esbuild.BuildOptions = { bundle: true, platform: 'node', sourcemap: true, sourcesContent: false }
  const build: BundleContext['build'] = async (options) => {
    const { metafile } = await esbuild.build({
      absWorkingDir: dist,
      logLevel: 'error',
      ...defaults,
      ...options,
      metafile: true,
    })
    return metafile
  }
  rmSync(join(dist, 'programs'), { recursive: true, force: true })
  const files: string[] = []
  for (const program of programs) files.push(...(await bundleProgram({ dist, build, inlinesPackages }, program)))
  writeFileSync(join(dist, 'programs/LICENSES.txt'), licensesOf(dist, files))
  // Each launcher is replaced by one file, because Node.js needs about a millisecond for every ES module. The image's pass finds that done.
  for (const name of inlinesPackages ? [] : launchers) {
    await build({
      entryPoints: [`./cli/${name}.js`],
      outfile: `cli/${name}.js`,
      allowOverwrite: true,
      format: 'esm',
      external: ['./run-*.js'],
      plugins: [loadModules(dist, 'import.meta.url')],
    })
  }
  for (const { name, entry } of threads) {
    await build({
      entryPoints: [`./${entry}`],
      outfile: `programs/${name}.js`,
      format: 'esm',
      packages: 'external',
      plugins: [loadModules(dist, 'import.meta.url')],
    })
  }
}
