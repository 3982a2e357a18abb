/** The commands that describe `keelsonctl` itself: `help`, `options` and `version`. */
import { keelsonVersion, serverVersion } from '../../server/config/version.ts'
import { command } from './shared/command.ts'
import { formatHelp, optionsHelp } from './shared/program.ts'

export const help = command({
  name: 'help',
  usage: 'help [command]',
  summary: 'Help about any command',
  async run({ program, session, args }) {
    await session.out(formatHelp(program, args))
  },
})

export const options = command({
  name: 'options',
  usage: 'options',
  summary: 'Show the global command-line flags',
  async run({ session }) {
    await session.out(optionsHelp())
  },
})

export const version = command({
  name: 'version',
  usage: 'version',
  summary: 'Prints the version of keelsonctl',
  async run({ program, session }) {
    const api = serverVersion.split('.').slice(0, 2).join('.')
    // Scripts read etcdctl's version to choose their commands.
    const first = program.isEtcdctl ? `etcdctl version: ${serverVersion}` : `keelsonctl version: ${keelsonVersion}`
    await session.out(`${first}\nAPI version: ${api}\n`)
  },
})
