/** `lock`: holds a named lock until interrupted, or while a program runs. */
import { causeMessage } from '../../../base/error-message.ts'
import { type Grant, runOnce, unwrap } from '../../../client/exclusive.ts'
import { getRequest } from '../../../client/kv-messages.ts'
import { defaultTtlSeconds } from '../../../client/session.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, integer } from '../../../platform/command-line/flags.ts'
import { whenAborted } from '../../../platform/io/clock.ts'
import { command } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { rangeReport } from '../shared/kv-report.ts'
import type { Session } from '../shared/session.ts'
import { Job } from './job.ts'

interface LockContext {
  readonly session: Session
  readonly interrupt: Interrupt
  readonly isKeptRunning: boolean
}

/** Processes that outlive the program by less are not mentioned. */
const quietWaitMs = 1000

export const lock = command({
  name: 'lock',
  usage: 'lock <lockname> [exec-command arg1 arg2 ...]',
  summary: 'Holds a lock until interrupted, or while a program runs',
  examples: ['lock --ttl=30 nightly -- ./report.sh --all'],
  description: `Acquires a lock, prints its key, and holds it until interrupted.

If a program is given, runs it while holding the lock, with ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment, and exits with
its exit code, or with 255 if a signal kills it. Put '--' before a program that has flags. If this command is killed, the program
continues, and the lock is released after --ttl seconds.

After SIGTERM or SIGHUP, the program gets SIGTERM. After these signals and Ctrl-C, and if a signal kills the program, the lock is
held until the processes that the program has started have exited too. On Linux, a further signal sends SIGTERM to those that
remain. The command does not wait for a daemon that has detached itself, or for what a program leaves behind when it exits normally.

The lock is lost if its key or lease is deleted, or if no member renews the lease for --ttl seconds. The program and the processes
that it has started then get SIGTERM, and the command exits with 1 once the program has exited.`,
  flags: {
    ttl: integer('seconds until the lock is released if its owner dies', 10),
    'keep-running': bool('if the lock is lost, let the program finish, and exit with its exit code', false),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const [name, ...program] = args
    if (name === undefined) throw badArguments('lock takes a lock name argument and an optional command to execute')
    const client = await session.client()
    using interrupt = new Interrupt({ handlesHangUp: true })
    const context = { session, interrupt, isKeptRunning: flags['keep-running'] }
    const { result, loss } = await runOnce(
      client,
      name,
      (_, grant) => (program.length > 0 ? runLocked(context, grant, program) : hold(context, grant)),
      { ttlSeconds: flags.ttl > 0 ? flags.ttl : defaultTtlSeconds, signal: interrupt.signal },
    )
    const code = unwrap(result)
    if (loss !== undefined && program.length > 0 && !context.isKeptRunning) {
      const message = `the lock was lost before ${program[0]} had finished (exit status ${code}): ${causeMessage(loss.cause)}`
      throw new Failure(ExitCode.Error, message, { cause: loss })
    }
    if (code !== 0) throw new Failure(code, `exit status ${code}`)
  },
})

async function hold({ session, interrupt }: LockContext, { key, lost }: Grant): Promise<number> {
  const response = await (await session.client()).call(KvService.methods.range, getRequest(key, {}))
  if (response.kvs.length === 0) throw new Failure(ExitCode.Error, 'lock lost on init')
  await session.print(rangeReport(response, { hex: session.globals.hex }))
  await Promise.race([whenAborted(interrupt.signal), whenAborted(lost)])
  if (lost.aborted) throw new Failure(ExitCode.Error, 'session expired', { cause: lost.reason })
  return 0
}

/** Returns the program's exit code. */
async function runLocked(
  { session, interrupt, isKeptRunning }: LockContext,
  { key, revision, lost }: Grant,
  [program = '', ...args]: readonly string[],
): Promise<number> {
  const environment = { ...session.environment, ETCD_LOCK_KEY: key, ETCD_LOCK_REV: String(revision) }
  using job = await Job.start(program, args, environment, 'ETCD_LOCK_KEY')
  const reportDenied = (pids: readonly number[]): void => {
    if (pids.length > 0) session.printStderr(`not permitted to signal these of its processes: ${pids.join(', ')}`)
  }
  interrupt.onSignal = (name) => {
    // Ctrl-C need not be forwarded, because the terminal sends it to the whole foreground process group.
    if (name === 'SIGINT') return
    // A closed terminal, `timeout` and systemd each send two signals, and a second SIGTERM makes many programs skip their cleanup.
    interrupt.onSignal = undefined
    void job.terminateInOrder().then(reportDenied)
  }

  const waitForJob = async (): Promise<boolean> => {
    await job.ended
    // A program that exits by itself may leave a process behind on purpose.
    if (!interrupt.signal.aborted && !job.wasKilled) return true
    if (await job.waitForProcesses(AbortSignal.any([lost, AbortSignal.timeout(quietWaitMs)]))) return true
    if (lost.aborted) return false
    interrupt.onSignal = () => reportDenied(job.terminateAtOnce())
    const pids = job.listProcesses()
    const list = pids.length > 0 ? `: ${pids.join(', ')}` : ''
    session.printStderr(`${program} has exited, and the lock is held until its processes have exited too${list}`)
    return job.waitForProcesses(lost)
  }
  const hasFinished = await Promise.race([waitForJob(), whenAborted(lost).then(() => false)])
  if (hasFinished) return job.ended

  const outcome = isKeptRunning ? 'another client may now hold it' : 'sending it SIGTERM'
  const denied = isKeptRunning ? [] : job.terminateAtOnce()
  session.printStderr(`the lock is lost while ${program} is still running: ${outcome}`)
  reportDenied(denied)
  return job.ended
}
