/** Makes the library entry points usable from CommonJS: with `require`, in Jest, and in TypeScript's `node16` mode. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * Loads the ES module with Node's own `require`, so that `import` and `require` share one copy of each class. Jest replaces
 * `require`, `process` and `node:module` with versions that cannot load ES modules, so the real ones come from the main
 * context.
 */
const loader = (
  entry: string,
): string => `const { createRequire } = require('node:vm').runInThisContext('process').getBuiltinModule('node:module')
module.exports = createRequire(__filename)('../${entry}/index.js')
`

export function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/**
 * Copies the declarations that an entry point reaches into `directory`, and returns the text of a declaration file for
 * that directory. Their `.ts` specifiers become `.js`, which any TypeScript accepts. Their `#private` markers are
 * removed, because TypeScript would treat each copy of a marked class as a different type.
 */
export function copyDeclarations(dist: string, entry: string, directory: string): string {
  const modules = new Set([`${entry}/index`])
  for (const module of modules) {
    const source = readFileSync(join(dist, `${module}.d.ts`), 'utf8')
    const text = source.replaceAll(/(from |import ?\(?)(['"])(\.[^'"]+)\.ts\2/g, (_, keyword, quote, path) => {
      modules.add(join(dirname(module), path))
      return `${keyword}${quote}${path}.js${quote}`
    })
    write(join(directory, 'types', `${module}.d.ts`), text.replaceAll(/^ *#private;\r?\n/gm, ''))
  }
  const references = '/// <reference types="node" />\n/// <reference lib="esnext.disposable" />\n'
  return `${references}export * from './types/${entry}/index.js'\n`
}

/** Writes `commonjs` into a freshly compiled `dist`. */
export function writeCommonJsEntries(dist: string): void {
  const directory = join(dist, 'commonjs')
  write(join(directory, 'package.json'), '{ "type": "commonjs" }\n')
  for (const entry of ['client', 'testing']) {
    write(join(directory, `${entry}.js`), loader(entry))
    write(join(directory, `${entry}.d.ts`), copyDeclarations(dist, entry, directory))
  }
}
