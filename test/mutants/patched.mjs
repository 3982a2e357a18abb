/** A Node.js loader hook that replaces modules. `PATCHED_MODULES` holds their code by URL, as JSON. */
const modules = JSON.parse(process.env.PATCHED_MODULES)

export function load(url, context, next) {
  return url in modules ? { format: 'module', shortCircuit: true, source: modules[url] } : next(url, context)
}
