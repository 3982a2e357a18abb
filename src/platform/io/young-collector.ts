/** Access to V8's garbage collector, through its young-generation collections. */
import { runInNewContext } from 'node:vm'
import { setV8Flag } from './v8-flags.ts'

let gc: ((options: { readonly type: 'minor' }) => void) | undefined

/** Collects the young generation. The flag is set on first use, because a changed flag slows startup. */
export function collectYoungGeneration(): void {
  if (gc === undefined) {
    setV8Flag('expose-gc', true)
    gc = runInNewContext('gc')
  }
  gc?.({ type: 'minor' })
}

/**
 * Starts an incremental full collection. V8 has no call for that, but decides after each young collection whether to
 * start one. The flags are reset at once, because they also apply to worker threads.
 * @param shrinks also compacts the heap, shrinks the young generation and returns free pages to the system
 */
export function startFullCollection({ shrinks }: { readonly shrinks: boolean }): void {
  setV8Flag('stress-incremental-marking', true)
  if (shrinks) setV8Flag('optimize-for-size', true)
  collectYoungGeneration()
  if (shrinks) setV8Flag('optimize-for-size', false)
  setV8Flag('stress-incremental-marking', false)
}
