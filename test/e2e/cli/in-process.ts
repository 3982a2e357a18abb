/**
 * Runs `keelsonctl` in the test's process, which saves the start of Node.js for each command. The short form of a file uses this
 * for its many cases of one command, and the full form runs the built program.
 */
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { program } from '../../../src/tools/keelsonctl/program.ts'
import { runProgram } from '../../../src/tools/keelsonctl/shared/program.ts'
import { longLimitMs, withDeadline } from '../../support/deadline.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import type { CommandResult } from '../../support/run-command.ts'
import { longTimeoutEnv } from '../../support/run-keelsonctl.ts'

interface InProcessOptions {
  /** Applies to the whole process until the command has finished, so such commands must not overlap. */
  readonly cwd?: string
  /** Only the command reads these variables. Node.js and the AWS SDK do not, so `TMPDIR` and S3 need a real process. */
  readonly env?: Readonly<Record<string, string>>
  readonly stdin?: string
}

/** Runs one command to completion, as `runKeelsonctl` does. */
export async function runInProcess(
  args: readonly string[],
  { cwd, env, stdin = '' }: InProcessOptions = {},
): Promise<CommandResult> {
  const streams = { stdin: Readable.from([Buffer.from(stdin)]), stdout: new PassThrough(), stderr: new PassThrough() }
  const output = Promise.all([text(streams.stdout), text(streams.stderr)])
  const previousCwd = process.cwd()
  if (cwd !== undefined) process.chdir(cwd)
  try {
    const running = runProgram(program, args, { ...minimalEnv, ...longTimeoutEnv, ...env }, streams)
    const status = await withDeadline(`keelsonctl ${args.join(' ')} finishes`, running, { limitMs: longLimitMs })
    streams.stdout.end()
    streams.stderr.end()
    const [stdout, stderr] = await output
    return { status, stdout, stderr }
  } finally {
    if (cwd !== undefined) process.chdir(previousCwd)
  }
}
