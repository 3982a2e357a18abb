import type { ClusterView } from '../../../operations/doctor/cluster-view.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, duration } from '../../../platform/command-line/flags.ts'
import { realClock, sleep, whenAborted } from '../../../platform/io/clock.ts'
import { ClusterObserver } from '../shared/cluster-observer.ts'
import { command } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'
import { buildFrame, type Frame } from './frame.ts'
import { renderFrame } from './lines.ts'
import { Screen } from './screen.ts'

const intervalMsMin = 100
/** The line width when output goes to a file or pipe. */
const nonTerminalColumns = 200

export const top = command({
  name: 'top',
  usage: 'top [options]',
  summary: 'Shows a live view of members, load and latencies',
  description: `Shows the alarms and, for each member: role, versions, term, Raft index, lag, database size, quota usage, puts and reads per second,
status call latency, p99 WAL sync latency, watchers, memory and CPU. Rates and percentiles cover the time since the previous
frame. Members are queried over gRPC and through their /metrics page, at the given endpoints or their advertised URLs. Values
that come from /metrics are shown as '-' if the page is unavailable.
In a multi-region cluster, each member's region is shown, and a * marks the region leader.

On a terminal, the view is redrawn until 'q' is pressed. Otherwise frames are printed one after another; -w json prints each
as a line of JSON.`,
  flags: {
    once: bool('print one frame after one interval, then exit'),
    interval: duration('time between frames', 2000),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    if (args.length > 0) throw badArguments('top accepts no arguments')
    if (flags.interval < intervalMsMin) throw badArguments(`--interval must be at least ${intervalMsMin}ms`)
    const observer = new ClusterObserver(await session.client(), await session.endpoints(), {
      access: await session.access(),
      timeoutMs: Math.min(session.globals['command-timeout'], flags.interval),
    })
    const before = await observer.observe()
    const interactive = process.stdout.isTTY && !flags.once && session.format === 'simple'
    if (interactive) await drawFrames(observer, before, flags.interval)
    else await printFrames(session, observer, before, flags)
  },
})

async function drawFrames(observer: ClusterObserver, first: ClusterView, intervalMs: number): Promise<void> {
  using interrupt = new Interrupt()
  using screen = new Screen(process.stdin, process.stdout)
  const stopSignal = AbortSignal.any([screen.quit, interrupt.signal])
  const colour = (process.env['NO_COLOR'] ?? '') === ''
  let frame = buildFrame(first, undefined)
  for (let before = first; ;) {
    const now = frame
    const time = timeOfDay()
    screen.draw((columns) => [...renderFrame(now, time, { columns, colour }), '', "press 'q' to quit"])
    await sleep(realClock, intervalMs, stopSignal)
    // Quit immediately, without waiting for an unreachable member.
    const view = await Promise.race([observer.observe(), whenAborted(stopSignal)])
    if (view === 'aborted') return
    frame = buildFrame(view, before)
    before = view
  }
}

async function printFrames(
  session: Session,
  observer: ClusterObserver,
  first: ClusterView,
  { once, interval }: { readonly once: boolean; readonly interval: number },
): Promise<void> {
  using interrupt = new Interrupt()
  const columns = process.stdout.isTTY ? process.stdout.columns : nonTerminalColumns
  for (let before = first; ;) {
    await sleep(realClock, interval, interrupt.signal)
    if (interrupt.signal.aborted) return
    const view = await observer.observe()
    const frame = buildFrame(view, before)
    if (session.format === 'json') await session.printResult(frameJson(frame))
    else
      await session.out(
        `${renderFrame(frame, timeOfDay(), { columns, colour: false }).join('\n')}\n${once ? '' : '\n'}`,
      )
    if (once) return
    before = view
  }
}

/** Unknown values are omitted. */
function frameJson({ members, ...frame }: Frame) {
  return { ...frame, members: members.map((member) => ({ ...member })) }
}

function timeOfDay(): string {
  return new Date().toTimeString().slice(0, 8)
}
