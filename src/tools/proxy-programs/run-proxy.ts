/**
 * Entry point of `keelson gateway` and `keelson grpc-proxy`. Parses the remaining arguments as etcd does (GNU style for
 * these two commands) and runs until a signal arrives.
 */

import { redactStrayWord, redactText } from '../../base/redact.ts'
import { Failure } from '../../platform/command-line/failure.ts'
import { bool, describeFlags, parseFlags, UsageFailure } from '../../platform/command-line/flags.ts'
import { serveHealthSocket } from '../../platform/process/health-socket.ts'
import { listenToSignals, type StopSignal } from '../../platform/process/stop-signals.ts'
import { reportToSystemd } from '../../platform/process/systemd-status.ts'
import { createLogger, type Logger } from '../../platform/telemetry/log.ts'
import { errorText } from '../../platform/telemetry/log-format.ts'
import { gateway } from './gateway.ts'
import { grpcProxy } from './grpc-proxy.ts'
import type { ProxyCommand } from './proxy-command.ts'

const commands = { gateway, 'grpc-proxy': grpcProxy } as const

const helpFlag = { help: bool('show this help', false, 'h') }

/** Runs a proxy with the arguments after its name, and returns the exit code. */
export async function runProxy(name: keyof typeof commands, words: readonly string[]): Promise<number> {
  const command: ProxyCommand = commands[name]
  try {
    const { values, args } = parseFlags(words, { ...command.flags, ...helpFlag })
    if (args[0] !== 'start' || values['help'] === true) {
      process.stdout.write(
        `${args[0] === 'start' ? command.summary : groupHelp(name, command)}\n\n${usage(name, command)}`,
      )
      return 0
    }
    const stray = args[1] && redactStrayWord(words, words.lastIndexOf(args[1]))
    if (stray !== undefined) throw new UsageFailure(1, `unexpected argument ${JSON.stringify(stray)}`)
    const level = values['debug'] === true ? 'debug' : 'info'
    const logger = createLogger({ level, format: 'json', outputs: [], caller: 'tools/proxy-programs/run-proxy.ts' })
    return await runUntilSignal(() => command.start(values as never, logger), logger)
  } catch (error) {
    if (!(error instanceof Failure)) throw error
    process.stderr.write(
      `Error: ${redactText(error.message)}\n${error instanceof UsageFailure ? usage(name, command) : ''}`,
    )
    return error.code
  }
}

async function runUntilSignal(start: () => Promise<() => Promise<void>>, logger: Logger): Promise<number> {
  const shutdownRequested = new Promise<StopSignal | { readonly fatal: unknown }>((resolve) => {
    listenToSignals(resolve)
    process.on('uncaughtException', (fatal) => resolve({ fatal }))
    process.on('unhandledRejection', (fatal) => resolve({ fatal }))
  })
  try {
    const starting = start()
    // A signal during startup exits immediately, because there is nothing to clean up yet.
    const stop = await Promise.race([starting, shutdownRequested])
    if (typeof stop === 'function') {
      // Without the socket, the image's health check reads through the endpoints that the user has set.
      if (!process.env['ETCDCTL_ENDPOINTS']) serveHealthSocket((_request, response) => response.end('ok'), logger)
      await reportToSystemd('READY=1', logger)
    }
    const cause = await shutdownRequested
    if (typeof cause !== 'string') {
      logger.fatal('proxy is exiting after a fatal error', { error: cause.fatal })
      return 1
    }
    logger.info('received signal; shutting down', { signal: cause })
    if (typeof stop === 'function') await stop()
    return 0
  } catch (error) {
    if (error instanceof Failure) throw error
    logger.fatal('the proxy cannot start', { error: error instanceof Error ? errorText(error) : error })
    return 1
  } finally {
    logger.close()
  }
}

function groupHelp(name: string, { summary }: ProxyCommand): string {
  return `${name} related command\n\nAvailable Commands:\n  start   ${summary}`
}

function usage(name: string, { flags }: ProxyCommand): string {
  return `Usage:\n  keelson ${name} start [flags]\n\nFlags:\n${describeFlags({ ...flags, ...helpFlag })}`
}
