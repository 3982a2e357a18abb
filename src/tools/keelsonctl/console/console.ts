import { once } from 'node:events'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { integer } from '../../../platform/command-line/flags.ts'
import { command } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'

export const webConsole = command({
  name: 'console',
  usage: 'console',
  summary: "Prints a local URL of a member's web console, and serves it until interrupted",
  description: `Serves a member's web console on 127.0.0.1, and connects to the member with this command's certificates and login,
so the browser needs neither. The URL contains a random key, and anyone on this machine who knows it has the same access.`,
  flags: { port: integer('the local port; 0 selects a free one') },
  async run({ session, args, flags }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    if (args.length > 0) throw badArguments('console accepts no arguments')
    if (flags.port < 0 || flags.port > 65_535) throw badArguments(`--port must be from 0 to 65535, got ${flags.port}`)
    const { ConsoleProxy } = await import('./proxy.ts')
    using proxy = await ConsoleProxy.start(await session.clientOptions(), flags.port)
    using interrupt = new Interrupt()
    await session.print({ simple: () => [`${proxy.url}\n`], json: () => ({ url: proxy.url }) })
    session.printStderr('Open this URL in a browser. Press Ctrl-C to stop.')
    await once(interrupt.signal, 'abort')
  },
})
