/** For `node --import`: installs the hook of `patched.mjs`. */
import { register } from 'node:module'

register('./patched.mjs', import.meta.url)
