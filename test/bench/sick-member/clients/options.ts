/** The flags of `npm run bench -- clients`. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../../../support/command-line.ts'
import { libraries } from './libraries.ts'
import { patroniName } from './primary.ts'
import { timedFaults } from './situations.ts'
import { patroniVersions } from './tools.ts'

export const serverNames = ['build', 'release', 'etcd']
const faultNames = timedFaults.map(({ name }) => name)
const clientNames = [...libraries.map(({ name }) => name), ...patroniVersions.map(patroniName)]

export const usage = `npm run bench -- clients [flags]

Runs each fault on this build, the last release and etcd, and compares what the clients lose. A run takes about a minute.
Needs Linux, Go, an idle machine, and the tools that \`.ci/run --install client-faults\` installs. The exit code is 1 if
this build breaks a requirement, and 2 if a run could not finish or has no run of etcd to compare with.

  --faults NAMES   ${faultNames.join(',')}
  --seconds LIST   the lengths of each fault (4,40)
  --servers NAMES  ${serverNames.join(',')}
  --clients NAMES  ${clientNames.join(',')}
  --jobs N         clusters that run at the same time (1)
  --no-repeat      does not repeat a situation in which this build breaks a requirement
  --save FILE      appends a line of JSON for each run, and uses the file's latest runs of the servers that do not run
  --judge FILE     runs nothing, and judges the latest runs in the file
  --errors         prints the error texts
  --logs FOLDER    keeps the logs of the members, the drivers and Patroni`

function select(flag: string, text: string | undefined, known: readonly string[]): readonly string[] {
  const names = text?.split(',') ?? known
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`${flag} takes the names below, got "${unknown}"`)
  return names
}

export function parseOptions(args: string[]) {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const lists = { faults: text, seconds: text, servers: text, clients: text }
  const options = { ...lists, jobs: text, save: text, judge: text, logs: text, errors: flag, 'no-repeat': flag }
  const { values } = parseArgs({ args, options })
  const faults = select('--faults', values.faults, faultNames)
  const lengths = (values.seconds ?? '4,40').split(',').map((length) => wholeNumber('--seconds', length))
  return {
    ...values,
    situations: lengths.flatMap((seconds) =>
      timedFaults.filter(({ name }) => faults.includes(name)).map((fault) => ({ fault, seconds })),
    ),
    servers: select('--servers', values.servers, serverNames),
    clients: select('--clients', values.clients, clientNames),
    jobs: wholeNumber('--jobs', values.jobs ?? '1'),
  }
}
