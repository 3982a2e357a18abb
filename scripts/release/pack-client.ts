/**
 * `node scripts/release/pack-client.ts DIRECTORY` packs `src/client` as the npm package `keelson-client` and prints the
 * path of the tarball. The project must be built, because the type declarations come from `dist/`.
 *
 * The code is one CommonJS bundle, and the ES module re-exports it. With two bundles, a program that uses both `import`
 * and `require` would have two copies of each error class, and `instanceof` would fail.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type BuildOptions, build } from 'esbuild'
import { alwaysInlined } from '../bundle-programs.ts'
import { licensesOf } from '../bundled-licenses.ts'
import { copyDeclarations, write } from '../commonjs-entries.ts'
import { manifest as project } from '../manifest.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const dependency = '@grpc/grpc-js'

const manifest = {
  name: 'keelson-client',
  version: project.version,
  description:
    'A client for etcd v3 and Keelson, with locks, leader election, service registration and a watched cache',
  keywords: ['etcd', 'etcd3', 'keelson', 'lock', 'leader-election', 'service-discovery'],
  license: project.license,
  type: 'commonjs',
  engines: project.engines,
  main: './index.js',
  types: './index.d.ts',
  exports: {
    '.': {
      import: { types: './index.d.mts', default: './index.mjs' },
      require: { types: './index.d.ts', default: './index.js' },
    },
    './package.json': './package.json',
  },
  dependencies: { [dependency]: project.dependencies[dependency] },
}

async function writeCode(staged: string): Promise<void> {
  const options: BuildOptions = {
    entryPoints: [join(root, 'src/client/index.ts')],
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    target: 'node26',
    external: [dependency],
  }
  await build({ ...options, format: 'cjs', outfile: join(staged, 'index.js') })
  // Only an ES module build lists its exports.
  const { metafile } = await build({ ...options, format: 'esm', write: false, metafile: true })
  const [output] = Object.values(metafile.outputs)
  assert(output !== undefined, 'esbuild has no output for the client')
  const sources = Object.entries(metafile.inputs).filter(([file]) => file.startsWith('src/'))
  const packages = sources.flatMap(([, { imports }]) => imports.map(({ path, original = path }) => original))
  const stray = packages.find(
    (name) => /^[@\w]/.test(name) && !isBuiltin(name) && ![dependency, alwaysInlined].includes(name),
  )
  if (stray !== undefined) throw new Error(`the client imports ${stray}, but may only depend on ${dependency}`)
  write(join(staged, 'LICENSES.txt'), licensesOf(root, Object.keys(metafile.inputs)))
  write(
    join(staged, 'index.mjs'),
    `import client from './index.js'\n\nexport const { ${output.exports.join(', ')} } = client\n`,
  )
}

function writeTypes(staged: string): void {
  write(join(staged, 'index.d.ts'), copyDeclarations(join(root, 'dist'), 'client', staged))
  write(join(staged, 'index.d.mts'), "export * from './index.js'\n")
}

/** The pages of the manual that the package includes, by their names there. */
const pages = { 'README.md': 'guides/client.md', 'API.md': 'reference/client-api.md' }

/** Links to other files become plain text, because the package lacks those files. */
function writePages(staged: string): void {
  const relink = (_: string, text: string, path: string, anchor = ''): string => {
    const [name] = Object.entries(pages).find(([, source]) => path === `../${source}`) ?? []
    return name === undefined ? text : `[${text}](${name}${anchor})`
  }
  for (const [name, source] of Object.entries(pages)) {
    const page = readFileSync(join(root, 'docs', source), 'utf8')
    write(join(staged, name), page.replaceAll(/\[([^[\]]+)\]\(([\w./-]+)(#[\w-]+)?\)/g, relink))
  }
}

const [destination, ...surplus] = process.argv.slice(2)
if (destination === undefined || surplus.length > 0) {
  console.error('usage: node scripts/release/pack-client.ts DIRECTORY')
  process.exit(2)
}
const staged = mkdtempSync(join(tmpdir(), 'keelson-client-'))
try {
  await writeCode(staged)
  writeTypes(staged)
  writePages(staged)
  for (const name of ['LICENSE', 'NOTICE']) cpSync(join(root, name), join(staged, name))
  write(join(staged, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  mkdirSync(destination, { recursive: true })
  const args = ['pack', '--loglevel=error', `--pack-destination=${resolve(destination)}`]
  console.log(resolve(destination, execFileSync('npm', args, { cwd: staged, encoding: 'utf8' }).trim()))
} finally {
  rmSync(staged, { recursive: true, force: true })
}
