/** For `node --import`: installs the hook of `patched.mjs`, on the main thread where Node.js allows it. */
import nodeModule from 'node:module'
import { load } from './patched.mjs'

if (nodeModule.registerHooks === undefined) nodeModule.register('./patched.mjs', import.meta.url)
else nodeModule.registerHooks({ load })
