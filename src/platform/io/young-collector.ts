/** Gives `base/buffer-garbage.ts` access to V8's garbage collector. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

let gc: ((options: { readonly type: 'minor' }) => void) | undefined

/** Collects the young generation. The flag is set on first use, because a changed flag slows startup. */
export function collectYoungGeneration(): void {
  if (gc === undefined) {
    setFlagsFromString('--expose-gc')
    gc = runInNewContext('gc')
  }
  gc?.({ type: 'minor' })
}
