/** Access to V8's garbage collector, mainly for young-generation collections. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { setYoungCollector } from '../../base/buffer-garbage.ts'

/** The first call must precede the program's work, because it sets a V8 flag. Threads that start later have a global `gc`. */
export function exposeGc(): (options: { readonly type: 'minor' | 'major' }) => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc')
}

/** Call it before the program starts its work. See `exposeGc`. */
export function exposeYoungCollector(): () => void {
  const gc = exposeGc()
  const collect = (): void => gc({ type: 'minor' })
  setYoungCollector(collect)
  return collect
}
