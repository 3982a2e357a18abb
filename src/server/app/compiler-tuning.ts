/**
 * Makes V8 use its most expensive compiler, TurboFan, only for the hottest functions.
 *
 * A request runs through hundreds of functions. With V8's default threshold, TurboFan compiles all of them during the
 * first minute under load, which takes a quarter of the member's CPU time. Node.js 24 has a cheaper compiler, Maglev,
 * whose code is nearly as fast for most of them. Older releases lack Maglev, so they keep the default.
 */
import { setV8Flag } from '../../platform/io/v8-flags.ts'

const firstReleaseWithMaglev = 24
/** Ten times V8's default. */
const turbofanInvocations = 30_000

/** Call it after startup; see `setV8Flag`. */
export function tuneCompiler(): void {
  if (Number.parseInt(process.versions.node, 10) < firstReleaseWithMaglev) return
  setV8Flag('invocation-count-for-turbofan', turbofanInvocations)
  // A full collection discards some compiled code. By default, a function that had reached TurboFan then skips Maglev,
  // and under a light load it would run unoptimized for minutes.
  setV8Flag('profile-guided-optimization', false)
}
