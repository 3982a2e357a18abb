/** For `node --import`: installs the hook of `patched.mjs`. */
import { registerHook } from '../run/register-hook.mjs'

await registerHook(new URL('./patched.mjs', import.meta.url))
