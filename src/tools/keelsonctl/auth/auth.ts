/** The `auth` commands: enable or disable authentication and show its status. */
import { type Client, RequestError } from '../../../client/index.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { command, type Group } from '../shared/command.ts'
import { omitZeroValues } from '../shared/json.ts'
import { callAndPrint, messageReport } from '../shared/message-report.ts'

const { methods } = AuthService

const enable = command({
  name: 'enable',
  usage: 'auth enable',
  summary: 'Requires every client to identify itself',
  description: 'Enables authentication. The user root must exist, and is granted the role root if necessary.',
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    if (args.length > 0) throw badArguments('auth enable command does not accept any arguments')
    const client = await session.client()
    const response = await client.call(methods.authEnable, {}).catch(async (error: unknown) => {
      if (!(error instanceof RequestError) || error.reason !== 'RootRoleNotExist') throw error
      await grantRootRole(client)
      return client.call(methods.authEnable, {})
    })
    await session.print(messageReport(methods.authEnable, response, ['Authentication Enabled\n']))
  },
})

async function grantRootRole(client: Client): Promise<void> {
  try {
    await client.auth.addRole('root')
  } catch (error) {
    if (!(error instanceof RequestError) || error.reason !== 'RoleAlreadyExist') throw error
  }
  await client.auth.grantRole('root', 'root')
}

const disable = command({
  name: 'disable',
  usage: 'auth disable',
  summary: 'Lets every client do everything',
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    if (args.length > 0) throw badArguments('auth disable command does not accept any arguments')
    await callAndPrint(session, methods.authDisable, {}, 'Authentication Disabled')
  },
})

const status = command({
  name: 'status',
  usage: 'auth status',
  summary: 'Shows whether clients must identify themselves',
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    if (args.length > 0) throw badArguments('auth status command does not accept any arguments')
    const response = await session.call(methods.authStatus, {})
    const { enabled, authRevision } = response
    const sentence = [`Authentication Status: ${enabled}\nAuthRevision: ${authRevision}\n`]
    await session.print(
      messageReport(methods.authStatus, response, sentence, omitZeroValues({ enabled, authRevision })),
    )
  },
})

export const auth: Group = {
  name: 'auth',
  summary: 'Turns authentication on or off',
  commands: [disable, enable, status],
}
