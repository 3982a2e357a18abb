/**
 * Bundles the web console: builds the few files that a member serves from `src/protocols/console/page` and its
 * libraries.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as Esbuild from 'esbuild'
import { licensesOf } from './bundled-licenses.ts'

/** The bundler, and the libraries that the page imports. */
export const pagePackages = ['esbuild', '@exodus/bytes', 'diff', 'lucide-preact', 'preact', 'yaml']

/** @param root the directory that contains `src` and `node_modules`; the output goes to its `dist` */
export function bundlePage(root: string): void {
  const outdir = join(root, 'dist/protocols/console/page')
  rmSync(outdir, { recursive: true, force: true })
  const esbuild: typeof Esbuild = createRequire(join(root, 'package.json'))('esbuild')
  const { metafile } = esbuild.buildSync({
    absWorkingDir: root,
    entryPoints: ['index.html', 'icon.svg', 'app.css', 'app.tsx'].map((name) => `src/protocols/console/page/${name}`),
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir,
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    legalComments: 'none',
    banner: { js: '/* The licences of the bundled libraries are in licenses.txt. */' },
    metafile: true,
  })
  writeFileSync(join(outdir, 'licenses.txt'), licensesOf(root, Object.keys(metafile.inputs)))
}
