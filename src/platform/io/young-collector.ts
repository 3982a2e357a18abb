/** Access to V8's young-generation collections. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { setYoungCollector } from '../../base/buffer-garbage.ts'

/** Call it before the program starts its work, because it sets a V8 flag. Threads that start later have a global `gc`. */
export function exposeYoungCollector(): () => void {
  setFlagsFromString('--expose-gc')
  const gc: (options: { readonly type: 'minor' }) => void = runInNewContext('gc')
  const collect = (): void => gc({ type: 'minor' })
  setYoungCollector(collect)
  return collect
}
