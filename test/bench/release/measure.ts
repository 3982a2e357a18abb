/** Runs the commands of one section, and stores their output and their tables. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../../src/platform/io/files.ts'
import { readTables, tablesVariable } from '../../support/recorded-tables.ts'
import type { Result } from './results.ts'
import { resultsVariable, type Section } from './sections.ts'

export interface Measurement {
  /** Where the commands run. */
  readonly root: string
  /** Receives the files of the section. */
  readonly directory: string
  readonly origin: Pick<Result, 'version' | 'commit' | 'node' | 'machine'>
  readonly signal: AbortSignal
  print(output: string | Buffer): void
}

/** After `finding`, the figures are complete, but Keelson has failed a check of the benchmark. */
export type Ending = 'measured' | 'finding' | 'failed'

/** Writes NAME.txt, and NAME.json. After a failure, the tables so far are in NAME.json.partial instead. */
export async function measureSection(
  name: string,
  { commands, hasChecks }: Pick<Section, 'commands' | 'hasChecks'>,
  measurement: Measurement,
): Promise<Ending> {
  const { directory, origin, signal } = measurement
  const textFile = join(directory, `${name}.txt`)
  const rowsFile = join(directory, `${name}.rows`)
  const resultFile = join(directory, `${name}.json`)
  writeFileSync(textFile, `${Object.values(origin).join(', ')}\n`)
  writeFileSync(rowsFile, '')
  const print = (output: string | Buffer): void => {
    appendFileSync(textFile, output)
    measurement.print(output)
  }
  const startMs = performance.now()
  let ending: Ending = 'measured'
  for (const command of commands) {
    print(`\n$ npm run ${command}\n`)
    const code = await runCommand(command, rowsFile, { ...measurement, print })
    if (code === 1 && hasChecks) ending = 'finding'
    else if (code !== 0) ending = 'failed'
    if (signal.aborted) ending = 'failed'
    if (ending === 'failed') break
  }
  const seconds = Math.round((performance.now() - startMs) / 1000)
  const result: Result = { commands, ...origin, seconds, tables: readTables(rowsFile) }
  writeFileSync(`${resultFile}.partial`, `${JSON.stringify(result, undefined, 2)}\n`)
  rmSync(rowsFile)
  if (result.tables.length === 0) print('\nThe section has recorded no table\n')
  if (ending === 'failed' || result.tables.length === 0) return 'failed'
  renameSync(`${resultFile}.partial`, resultFile)
  return ending
}

/** The command gets a process group of its own, so that the members that a crash leaves cannot slow the next section. */
async function runCommand(command: string, rowsFile: string, measurement: Measurement): Promise<number | null> {
  const { root, directory, signal, print } = measurement
  const words = command.split(' ').map((word) => word.replace(resultsVariable, () => directory))
  const child = spawn('npm', ['run', '--silent', ...words], {
    cwd: root,
    env: { ...process.env, [tablesVariable]: rowsFile },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  })
  const signalGroup = (name: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, name)
    } catch (error) {
      if (errorCode(error) !== 'ESRCH') throw error
    }
  }
  const interrupt = (): void => signalGroup('SIGTERM')
  signal.addEventListener('abort', interrupt)
  for (const stream of [child.stdout, child.stderr]) stream.on('data', print)
  child.on('exit', () => signalGroup('SIGKILL'))
  const [code] = await once(child, 'close')
  signal.removeEventListener('abort', interrupt)
  return code
}
