import nodeModule from 'node:module'

/**
 * Installs the `load` hook that a module exports. A hook on the same thread loads modules about twice as fast as one on
 * a thread of its own, which is all that Node.js 20 offers.
 */
export async function registerHook(url) {
  if (nodeModule.registerHooks === undefined) nodeModule.register(url)
  else nodeModule.registerHooks({ load: (await import(url)).load })
}
