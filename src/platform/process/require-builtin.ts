import { createRequire } from 'node:module'

/**
 * Loads a built-in module for the code that runs before a program's script. An `import` would also evaluate all of the module's lazy
 * exports, which takes 5% of a `keelsonctl get`. An old Node.js must be able to run this, so it cannot be `process.getBuiltinModule`.
 */
export const requireBuiltin: typeof process.getBuiltinModule = createRequire(import.meta.url)
