/** For `node --import`: loads TypeScript from the output of `compile.mjs`. */
import { registerHook } from './register-hook.mjs'

process.setSourceMapsEnabled(true)
await registerHook(new URL('./compiled.mjs', import.meta.url))
