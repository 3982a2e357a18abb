/** The commands that describe `keelsonctl` itself: `help`, `options` and `version`. */
import { keelsonVersion, serverVersion } from '../../../server/config/version.ts'
import { command } from '../shared/command.ts'
import { loadCommands } from '../shared/lazy-program.ts'
import { formatHelp, optionsHelp } from '../shared/program.ts'

export const help = command({
  name: 'help',
  usage: 'help [command]',
  summary: 'Explains a command and its flags',
  async run({ program, session, args }) {
    await session.outVerbatim(formatHelp(await loadCommands(program), args))
  },
})

export const options = command({
  name: 'options',
  usage: 'options',
  summary: 'Lists the flags that every command accepts, and the exit codes',
  async run({ session }) {
    await session.outVerbatim(optionsHelp())
  },
})

export const version = command({
  name: 'version',
  usage: 'version',
  summary: 'Shows the release of this program',
  ignoresEtcdctlJson: true,
  async run({ program, session }) {
    const api = serverVersion.split('.').slice(0, 2).join('.')
    // Scripts read etcdctl's version to choose their commands.
    const first = program.isEtcdctl ? `etcdctl version: ${serverVersion}` : `keelsonctl version: ${keelsonVersion}`
    await session.printResult(
      { version: keelsonVersion, etcd_version: serverVersion, api_version: api },
      `${first}\nAPI version: ${api}\n`,
    )
  },
})
