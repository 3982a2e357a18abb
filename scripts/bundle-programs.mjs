/**
 * Bundles the compiled modules of `keelson` and `keelsonctl` into a few files, because Node.js spends a third of the
 * startup time resolving and linking hundreds of separate modules. Packages stay external, and dynamic imports stay
 * separate files.
 */
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative, sep } from 'node:path'

/**
 * Modules locate worker scripts and files through `import.meta.url`, so this plugin preserves each module's original
 * URL in `dist`. All output files are one directory deep.
 */
function preserveModuleUrls(dist) {
  const load = ({ path }) => {
    const own = JSON.stringify(`../${relative(dist, path).replaceAll(sep, '/')}`)
    return {
      contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', `new URL(${own}, import.meta.url).href`),
    }
  }
  return { name: 'keep-addresses', setup: (build) => build.onLoad({ filter: /\.m?js$/ }, load) }
}

/**
 * esbuild turns each top-level `const` and `class` into a `var`. V8 does not inline the value of a `var`, so checksums
 * run at 60% of their normal speed. This function restores `const` for variables that are never reassigned, using
 * esbuild's parser to find them.
 */
async function restoreConstants(esbuild, text) {
  const declare = (variable) =>
    text
      .split('\n')
      .map((line, at) => (variable.has(at + 1) ? line : line.replace(/^var (?=[[{]|[\w$]+ = )/, 'const ')))
      .join('\n')
  const { warnings } = await esbuild.transform(declare(new Set()), { logLimit: 0 })
  const assigned = warnings.filter(({ id }) => id === 'assign-to-constant')
  return declare(new Set(assigned.map(({ notes }) => notes[0].location.line)))
}

/**
 * Importing `node:http` as an ES module evaluates all of its exports. One is `WebSocket`, which loads Node's whole
 * `fetch` implementation. This function reads only the exports that are used.
 */
function importHttpLazily(text) {
  return text.replace(
    /^import (\{[^}]*\}) from "node:http";/gm,
    (_, names) => `const ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule("node:http");`,
  )
}

/** @param root the directory that contains `node_modules` and a freshly compiled `dist` */
export async function bundlePrograms(root) {
  // Bundle each program separately. A joint build produces more chunks, and each program loads code that only the other
  // uses.
  for (const program of ['cli/keelson.js', 'cli/keelsonctl.js']) await bundle(root, program)
}

async function bundle(root, program) {
  const dist = realpathSync(join(root, 'dist'))
  const esbuild = createRequire(join(root, 'package.json'))('esbuild')
  const { outputFiles } = await esbuild.build({
    absWorkingDir: dist,
    entryPoints: [program],
    outbase: '.',
    outdir: '.',
    chunkNames: 'chunks/[name]-[hash]',
    allowOverwrite: true,
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
    plugins: [preserveModuleUrls(dist)],
  })
  for (const { path, text } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, path.endsWith('.js') ? await restoreConstants(esbuild, importHttpLazily(text)) : text)
  }
}
