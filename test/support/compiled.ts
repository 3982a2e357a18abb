/**
 * The compiled copy of the TypeScript files, from which tests run. It has the layout of the repository, so Node.js needs no loader
 * hook, and no test process compiles a module again.
 */
import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = join(root, '.cache/tests')

/** @param source a file URL, or a path that is absolute or starts at the repository root */
export function compiledPath(source: string | URL): string {
  const path = source instanceof URL ? fileURLToPath(source) : resolve(root, source)
  return join(folder, relative(root, path)).replace(/\.ts$/, '.js')
}

/** The specifier with which a script can import a compiled module. */
export function compiledUrl(source: string | URL): string {
  return pathToFileURL(compiledPath(source)).href
}

/** The source of a compiled file, from the repository root. Any other path is returned unchanged. */
export function sourcePath(path: string): string {
  return path.startsWith(folder) ? relative(folder, path).replace(/\.js$/, '.ts') : path
}

/** A relative import as esbuild prints it. Scripts inside string literals do not match, because they use single quotes. */
const relativeImport = /\b(from |import |import\(\s*)"(\.\.?\/[^"]+)"/g

/** Compiles the module at the absolute `path`. It keeps its `import.meta.url`, so that it finds the files next to its source. */
export async function compileModule(path: string, text: string): Promise<{ code: string; map: string }> {
  const { transform } = await import('esbuild')
  const url = pathToFileURL(path).href
  const { code, map } = await transform(text, {
    loader: 'ts',
    format: 'esm',
    target: 'node26',
    define: {
      'import.meta.url': JSON.stringify(url),
      'import.meta.filename': JSON.stringify(path),
      'import.meta.dirname': JSON.stringify(dirname(path)),
    },
    sourcemap: 'external',
    sourcesContent: false,
    sourcefile: url,
  })
  const linked = code.replace(relativeImport, (_, keyword, target) =>
    target.endsWith('.ts') ? `${keyword}"${target.slice(0, -3)}.js"` : `${keyword}"${new URL(target, url)}"`,
  )
  return { code: `${linked}//# sourceMappingURL=${basename(compiledPath(path))}.map\n`, map }
}

/**
 * Replaces the positions in compiled files, as in a stack trace, with those in the sources. With `--enable-source-maps`, every test
 * process would instead load the map of each module, although only a failure needs one.
 */
export function mapPositions(text: string): string {
  return text.replace(/(?<![^\s('])[^\s(']*\.cache\/tests\/(\S+?)\.js:(\d+):(\d+)/g, (position, name, line, column) => {
    const mapFile = join(folder, `${name}.js.map`)
    if (!existsSync(mapFile)) return position
    const map = new SourceMap(JSON.parse(readFileSync(mapFile, 'utf8')))
    const entry = map.findEntry(line - 1, column - 1)
    return 'originalLine' in entry ? `${name}.ts:${entry.originalLine + 1}:${entry.originalColumn + 1}` : position
  })
}
