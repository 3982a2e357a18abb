/**
 * Fault injector preloaded into a member (`node --import`). The test controls it at run time over the IPC channel.
 *
 *   diskDelayMs   delays every write and sync of the WAL and the engine
 *   diskHangs     blocks writes and syncs until cleared: 'log', 'engine', or `true` for both
 *   diskFull      fails writes and syncs as out of space; used where no small disk can be mounted
 *   wallShiftMs   shifts the wall clock; the monotonic clock is unaffected
 *
 * Only I/O and clock calls are wrapped. The member's own code is unchanged.
 */
import fs from 'node:fs'

let hardship = { diskDelayMs: 0, diskHangs: false, diskFull: false, wallShiftMs: 0 }
/** Calls blocked by a hung disk, in order. */
const hanging = { log: [], engine: [] }

process.on('message', (told) => {
  hardship = { ...hardship, ...told }
  for (const [part, calls] of Object.entries(hanging)) if (!hangs(part)) for (const call of calls.splice(0)) call()
  process.send?.('in force')
})
// The channel alone must not keep the member running.
process.channel?.unref()

function hangs(part) {
  return hardship.diskHangs === true || hardship.diskHangs === part
}

/** Wraps `call`, whose last argument is a completion callback, with the current disk faults. */
function onDisk(part, call, failure) {
  return function disturbed(...args) {
    const done = args.at(-1)
    const { diskDelayMs } = hardship
    const run = () => (hardship.diskFull ? done(failure()) : call.apply(this, args))
    if (hangs(part)) hanging[part].push(run)
    else if (diskDelayMs > 0) setTimeout(run, diskDelayMs)
    else if (hardship.diskFull) setImmediate(run)
    else run()
  }
}

const noSpace = (syscall) => () =>
  Object.assign(new Error(`ENOSPC: no space left on device, ${syscall}`), { code: 'ENOSPC', errno: -28, syscall })

for (const name of ['writev', 'fsync', 'fdatasync']) fs[name] = onDisk('log', fs[name], noSpace(name))

const dlopen = process.dlopen
process.dlopen = (module, ...rest) => {
  dlopen.call(process, module, ...rest)
  const { exports } = module
  if (typeof exports?.batch_write !== 'function') return
  exports.batch_write = onDisk(
    'engine',
    exports.batch_write,
    () => new Error('IO error: No space left on device: batch_write'),
  )
}

const RealDate = Date
globalThis.Date = class extends RealDate {
  constructor(...args) {
    if (args.length === 0) super(Date.now())
    else super(...args)
  }

  static now() {
    return RealDate.now() + hardship.wallShiftMs
  }
}
