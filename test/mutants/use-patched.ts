/** For `node --import`: installs a loader hook that replaces modules. `PATCHED_MODULES` holds their code by URL, as JSON. */
import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'

const modules: Readonly<Record<string, string>> = JSON.parse(
  process.env['PATCHED_MODULES'] ?? assert.fail('PATCHED_MODULES is not set'),
)

registerHooks({
  load(url, context, next) {
    const source = modules[url]
    return source === undefined ? next(url, context) : { format: 'module', shortCircuit: true, source }
  },
})
