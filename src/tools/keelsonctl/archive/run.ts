import { parseTcpAddress } from '../../../base/address.ts'
import { storeFlags } from '../../../operations/backup/snapshot-store.ts'
import { bulkWindowBytes } from '../../../operations/follower/connection.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, duration, type FlagValues, text } from '../../../platform/command-line/flags.ts'
import { RequestError } from '../../../rules/errors.ts'
import { command } from '../shared/command.ts'
import { createClient } from '../shared/create-client.ts'
import { readRecipients, recipientFlag } from '../shared/encryption-flags.ts'
import { applyEnvironmentFlags } from '../shared/global-flags.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { archiveHelp, openArchive, parseClusterId, parseFlag } from './flags.ts'

/** The chart sets these flags through variables. */
const variableFlags = {
  'take-over-restored': bool("let a restored cluster use another cluster's archive (or KEELSONCTL_TAKE_OVER_RESTORED)"),
  'wait-for-cluster': duration('how long to retry the first connection (or KEELSONCTL_WAIT_FOR_CLUSTER)', 0),
}

export const archiveRun = command({
  name: 'run',
  usage: 'archive run --to <archive> [options]',
  summary: 'Archives every revision of a cluster until it is stopped',
  description: `Saves a base snapshot, and then every later change in compressed segments. It resumes where it stopped, and saves a new
base once a day, after a gap, and if the newest files are damaged. It works with Keelson and with etcd. With
authentication, the user needs the root role. It exits if the archive belongs to another cluster.

With --take-over-restored, a restored cluster continues the archive if it is known to have replaced the archive's cluster.
Otherwise it writes to a branch, the subdirectory branch-ID. The generations of another history expire only once
--take-over names their cluster.

${archiveHelp}`,
  flags: {
    ...storeFlags,
    to: text('the archive to write'),
    every: duration('how often the changes are stored; a disaster loses at most about this much', 10_000),
    'base-every': duration('how often a new base is saved, which bounds the time that a restore takes', 86_400_000),
    keep: text('how many bases to keep with their segments, or how long, such as 7d; 0 keeps all', '0'),
    recipient: recipientFlag('age public key (age1...) to encrypt the archive to; can be repeated'),
    'take-over': text('ID of the cluster that wrote the archive so far, if this cluster replaces it'),
    ...variableFlags,
    'verify-every': duration('how often the whole archive is read and verified; 0 disables this', 0),
    'listen-metrics': text('address on which to serve /metrics, such as :2381'),
  },
  async run({ session, flags, args, dashAt, given }) {
    if (flags.to === '' || args.length > 0)
      throw badArguments('archive run takes no arguments, and needs --to s3://BUCKET/PREFIX or --to file:DIRECTORY')
    for (const name of ['every', 'base-every'] as const) {
      if (flags[name] <= 0) throw badArguments(`--${name} is ${flags[name]}ms: it must be positive, such as 10s`)
    }
    const verifyIntervalMs = flags['verify-every']
    if (verifyIntervalMs < 0)
      throw badArguments(`--verify-every is ${verifyIntervalMs}ms: give a duration such as 24h, or 0`)
    const { values } = applyEnvironmentFlags({ values: flags, args, dashAt, given }, variableFlags, session.environment)
    const { 'take-over-restored': takeOverRestored, 'wait-for-cluster': waitForClusterMs } = values as FlagValues<
      typeof variableFlags
    >
    if (waitForClusterMs < 0)
      throw badArguments(`--wait-for-cluster is ${waitForClusterMs}ms: give a duration such as 10m, or 0`)
    const takeOver = given.has('take-over') ? parseFlag('take-over', flags['take-over'], parseClusterId) : undefined
    const recipients = await readRecipients(flags, given)
    const { parseRetention } = await import('../../../operations/archive/retention.ts')
    const retention = parseFlag('keep', flags.keep, parseRetention)
    const metricsAddress =
      flags['listen-metrics'] === '' ? undefined : parseFlag('listen-metrics', flags['listen-metrics'], parseTcpAddress)
    const { Archiver } = await import('../../../operations/archive/archiver.ts')
    const { createLoggerTo } = await import('../../../platform/telemetry/log.ts')
    const sink = { write: (line: string) => session.printStderr(line.trimEnd()), close: () => undefined }
    const logger = createLoggerTo(sink, { level: 'info', format: 'json', caller: 'operations/archive/archiver.ts' })
    const archive = await openArchive(flags.to, flags, session)
    const connection = { ...(await session.clientOptions()), receiveWindowBytes: bulkWindowBytes }
    await using client = createClient(connection)
    using interrupt = new Interrupt({ once: true })
    interrupt.signal.addEventListener('abort', () =>
      logger.info('storing the last changes; a second signal exits immediately'),
    )
    const timing = { segmentIntervalMs: flags.every, baseIntervalMs: flags['base-every'], verifyIntervalMs }
    const source = { client, connection }
    const archiver = new Archiver({
      archive,
      ...source,
      ...timing,
      retention,
      recipients,
      takeOver,
      takeOverRestored,
      waitForClusterMs,
      logger,
      signal: interrupt.signal,
    })
    const forecast = async () => {
      const { forecastArchive } = await import('../../../operations/latest/forecast.ts')
      return forecastArchive(archive.location, { environment: session.environment, storeFlags: flags })
    }
    using _metrics =
      metricsAddress &&
      (await (
        await import('../../../operations/archive/metrics-server.ts')
      ).serveMetrics(archiver, metricsAddress, logger, forecast))
    await archiver.run().catch((cause: unknown) => {
      if (!(cause instanceof RequestError && cause.reason === 'PermissionDenied')) throw cause
      throw new Error(`${cause.message}: the archiver needs a user with the root role`, { cause })
    })
  },
})
