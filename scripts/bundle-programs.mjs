/**
 * Bundles the programs and their worker threads into `dist/programs`, one script each. Node.js then has no modules to resolve and link,
 * and a script's code cache can hold every function that a run calls (`src/platform/process/load-program.ts`). A module that is imported
 * dynamically is still evaluated only then. The scripts are not minified, so that stack traces stay readable.
 *
 * `keelson` reads its command line, usually restarts itself, and only then runs the server or a proxy. These two are subprograms with
 * scripts of their own, because loading the server's twice would add a tenth to a start. A subprogram gets the modules that it has in
 * common with `keelson` from there, so a process has one instance of each module. It follows that a process may load only one subprogram.
 */
import { readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, relative, sep } from 'node:path'
import { licensesOf } from './bundled-licenses.mjs'

const programs = [
  {
    name: 'keelson',
    entry: 'cli/run-keelson.js',
    subprograms: [
      { name: 'keelson-server', entry: 'server/app/run-server.js' },
      { name: 'keelson-proxy', entry: 'tools/proxy-programs/run-proxy.js' },
    ],
  },
  { name: 'keelsonctl', entry: 'cli/run-keelsonctl.js', subprograms: [] },
]
const threads = [
  { name: 'bulk-thread', entry: 'server/member/bulk/thread.js' },
  { name: 'import-thread', entry: 'tools/keelsonctl/import-thread.js' },
]

/**
 * The packages that every run of a script loads, which the image inlines with their dependencies. The server's script must not inline
 * grpc-js, because the trace exporter needs the same instance.
 */
const startPackages = { keelson: ['convict'], 'keelson-server': ['prom-client'], keelsonctl: ['@grpc/grpc-js'] }
/** grpc-js loads this large package only for its channelz and ORCA services, which Keelson does not use. */
const neverInlined = '@grpc/proto-loader'

/** A script evaluates to a function. `require` returns the same function, which lets Node.js apply the source map. */
const banner = `((run) => typeof module === "object" ? (module.exports = run) : run)((function (require, __filename, __loadScript, __sharedModules) {
"use strict";
const module = {}, __scriptUrl = require("node:url").pathToFileURL(__filename);`
const footer = 'return module.exports;\n}));'

/**
 * Loads the modules in `dist`, or their replacements. Modules locate worker scripts and files through `import.meta.url`, so each keeps
 * its original URL.
 */
function loadModules(dist, scriptUrl, replacements = new Map()) {
  const load = ({ path }) => {
    if (!path.startsWith(dist + sep)) return undefined
    const name = relative(dist, path).replaceAll(sep, '/')
    const url = `new URL(${JSON.stringify(`../${name}`)}, ${scriptUrl}).href`
    return { contents: replacements.get(name) ?? readFileSync(path, 'utf8').replaceAll('import.meta.url', url) }
  }
  return { name: 'load-modules', setup: (build) => build.onLoad({ filter: /\.m?js$/ }, load) }
}

/** Inlines the given packages with their dependencies, and leaves all others to Node.js. */
function inlineOnly(dist, packages) {
  const resolve = ({ path, importer }) => {
    const isInlined = importer.startsWith(dist + sep) ? packages.includes(path) : path !== neverInlined
    return isInlined ? undefined : { external: true }
  }
  return { name: 'inline-only', setup: (build) => build.onResolve({ filter: /^[^./]/ }, resolve) }
}

/** @returns the files that the script contains, relative to `dist` */
async function bundleScript({ dist, build, inlinesPackages }, { name, entry }, replacements) {
  const packages = (inlinesPackages && startPackages[name]) || []
  const { metafile } = await build({
    entryPoints: [`./${entry}`],
    outfile: `programs/${name}.cjs`,
    format: 'cjs',
    // `import()` in a `vm.Script` is experimental. Every supported Node.js can `require` an ES module.
    supported: { 'dynamic-import': false },
    banner: { js: banner },
    footer: { js: footer },
    plugins: [loadModules(dist, '__scriptUrl', replacements), inlineOnly(dist, packages)],
  })
  return Object.keys(metafile.inputs)
}

/** Returns a replacement for a module of another script, which takes the module's exports from the expression `source`. */
async function reexport({ dist, build }, file, source) {
  if (/^export (let|var) /m.test(readFileSync(join(dist, file), 'utf8')))
    throw new Error(`two scripts share ${file}, so it must not export a variable`)
  const options = { entryPoints: [`./${file}`], bundle: false, format: 'esm', sourcemap: false, write: false }
  const [{ exports }] = Object.values((await build(options)).metafile.outputs)
  return `export const { ${exports.join(', ')} } = ${source}`
}

/** @returns the files that the program's scripts contain */
async function bundleProgram(context, { subprograms, ...program }) {
  const loaders = new Map(subprograms.map(({ entry }) => [entry, '']))
  const files = await bundleScript(context, program, loaders)
  if (subprograms.length === 0) return files

  const shared = new Map()
  for (const file of files.filter((each) => !each.startsWith('../') && !loaders.has(each)))
    shared.set(file, await reexport(context, file, `__sharedModules[${JSON.stringify(file)}]()`))
  const getterOf = (file) => `${JSON.stringify(file)}: () => require(${JSON.stringify(join(context.dist, file))})`
  for (const subprogram of subprograms) {
    const contained = await bundleScript(context, subprogram, shared)
    files.push(...contained)
    const getters = contained.filter((file) => shared.has(file)).map(getterOf)
    const load = `__loadScript(${JSON.stringify(subprogram.name)}, {\n${getters.join(',\n')}\n})`
    loaders.set(subprogram.entry, await reexport(context, subprogram.entry, load))
  }
  await bundleScript(context, program, loaders)
  return files
}

/**
 * @param root the directory that contains `node_modules` and a compiled `dist`
 * @param inlinesPackages true for the image. In the npm package, `overrides` must be able to replace every dependency.
 */
export async function bundlePrograms(root, { inlinesPackages = false } = {}) {
  const dist = realpathSync(join(root, 'dist'))
  const esbuild = createRequire(join(root, 'package.json'))('esbuild')
  const defaults = { bundle: true, platform: 'node', sourcemap: true, sourcesContent: false, metafile: true }
  const build = (options) => esbuild.build({ absWorkingDir: dist, logLevel: 'error', ...defaults, ...options })
  rmSync(join(dist, 'programs'), { recursive: true, force: true })
  const files = []
  for (const program of programs) files.push(...(await bundleProgram({ dist, build, inlinesPackages }, program)))
  if (inlinesPackages) writeFileSync(join(dist, 'programs/LICENSES.txt'), licensesOf(dist, files))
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
