/** `make-mirror`: continuously replicates one cluster's keys to another. */
import { type Client, mirror } from '../../../client/index.ts'
import { badArguments, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues, integer, text } from '../../../platform/command-line/flags.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { createClient } from '../shared/create-client.ts'
import { readTlsFiles } from '../shared/global-flags.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'

const mirrorFlags = {
  prefix: text('mirror only keys with this prefix'),
  rev: integer('first revision to mirror; 0 copies all keys first'),
  'max-txn-ops': integer("maximum operations per transaction (the destination's --max-txn-ops)", 128),
  'dest-prefix': text('prefix that replaces --prefix in the destination'),
  'no-dest-prefix': bool('strip --prefix from keys in the destination'),
  'dest-cacert': text("CA bundle for verifying the destination's certificate", '', { isFile: true }),
  'dest-cert': text('client certificate file for the destination', '', { isFile: true }),
  'dest-key': text('private key file for that certificate', '', { isFile: true }),
  'dest-insecure-transport': bool('disable TLS for a destination without a scheme', true),
  'dest-user': text('name[:password] for the destination; prompts if the password is omitted'),
  'dest-password': text('password for the destination, if --dest-user does not include one'),
}
type MirrorFlags = FlagValues<typeof mirrorFlags>

/** The interval for printing the number of mirrored keys, as in etcdctl. */
const countMs = 30_000

export const makeMirror = command({
  name: 'make-mirror',
  usage: 'make-mirror [options] <destination>',
  summary: 'Copies keys to another cluster, and keeps them up to date',
  description: `Copies all keys, or those under --prefix, to another cluster, and then replicates every change until interrupted.
Each revision becomes one transaction in the destination. Prints the number of mirrored keys every 30 seconds.
Keys that exist only in the destination are kept. Leases and revision numbers are not mirrored.`,
  flags: mirrorFlags,
  timeoutCause: 'the source or the destination has no quorum, or is overloaded',
  ignoresEtcdctlJson: true,
  async run({ session, flags, args }) {
    const destination = singleArgument(args, 'make-mirror takes one destination argument')
    if (flags['no-dest-prefix'] && flags['dest-prefix'] !== '') {
      throw badArguments('`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one')
    }
    if (flags['max-txn-ops'] < 1) throw badArguments(`--max-txn-ops must be at least 1, is ${flags['max-txn-ops']}`)
    using target = await connect(session, flags, destination)
    await mirrorUntilInterrupted(session, flags, target.client, destination)
  },
})

async function mirrorUntilInterrupted(
  session: Session,
  flags: MirrorFlags,
  target: Client,
  destination: string,
): Promise<void> {
  const { prefix } = flags
  const destinationPrefix = flags['no-dest-prefix'] ? '' : flags['dest-prefix'] || prefix
  let total = 0
  let progress = showProgress({ label: `copying to ${destination}`, unit: 'keys' })
  const timer = setInterval(() => {
    progress.clear()
    void session.printResult({ mirrored_keys: total }, `${total}\n`)
  }, countMs)
  using interrupt = new Interrupt()
  try {
    await mirror(await session.client(), target, {
      prefix,
      destinationPrefix,
      revision: flags.rev,
      txnOpsMax: flags['max-txn-ops'],
      onTotal: (keys) => progress.setTotal(keys),
      onMirrored: (keys) => {
        total += keys
        progress.add(keys)
      },
      onCopied: () => {
        progress[Symbol.dispose]()
        progress = showProgress({ label: `mirroring to ${destination}`, unit: 'keys' })
      },
      signal: interrupt.signal,
    })
  } catch (error) {
    if (!interrupt.signal.aborted) throw error
  } finally {
    clearInterval(timer)
    progress[Symbol.dispose]()
  }
  throw new Failure(interrupt.exitCode, '')
}

async function connect(
  session: Session,
  flags: MirrorFlags,
  endpoint: string,
): Promise<{ readonly client: Client } & Disposable> {
  const client = createClient({
    ...session.connection,
    endpoints: [endpoint],
    tls: readTlsFiles({
      cacert: flags['dest-cacert'],
      cert: flags['dest-cert'],
      key: flags['dest-key'],
      insecureTransport: flags['dest-insecure-transport'],
      skipVerify: false,
      flagPrefix: 'dest-',
    }),
    credentials: await session.credentials(flags['dest-user'], flags['dest-password'], 'Destination Password: '),
    token: undefined,
  })
  return { client, [Symbol.dispose]: () => client.close() }
}
