/**
 * The output paths of `compile.mjs`, and a Node.js loader hook that loads the output in place of the source. A module
 * keeps its source URL, so relative paths still work.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = new URL('../..', import.meta.url).href
const folder = fileURLToPath(new URL('node_modules/.cache/keelson-tests/', root))

export function compiledPath(source) {
  return `${folder}${fileURLToPath(source).slice(fileURLToPath(root).length)}.js`
}

export function load(url, context, next) {
  const isSource = url.endsWith('.ts') && url.startsWith(root) && !url.includes('/node_modules/')
  if (!isSource) return next(url, context)
  return { format: 'module', shortCircuit: true, source: readFileSync(compiledPath(url)) }
}
