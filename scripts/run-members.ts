import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { whenNpmIsGone } from './end-with-npm.ts'
import { serverEnvironment } from './server-environment.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

export interface LocalMember {
  readonly name: string
  /** The client port. */
  readonly client: number
  /** The advertised peer port. */
  readonly peer: number
  /** The peer port that the member listens on, if a proxy has the advertised one. */
  readonly listenPeer?: number
  /** The ANSI color code of the member's log prefix. */
  readonly colour: number
  readonly flags?: readonly string[]
}

interface LogLine {
  readonly name: string
  readonly prefix: string
  readonly line: string
}

/**
 * Holds back the log of a start, which is longer than a screen and would bury the hint. `succeed` saves those lines in
 * `directory`, and `show` prints them. After either call, lines are printed as they arrive.
 */
function startupLog(directory: string, quietMs: number) {
  let held: LogLine[] | undefined = []
  const release = () => {
    const lines = held ?? []
    held = undefined
    clearTimeout(timer)
    return lines
  }
  const show = () => {
    for (const { prefix, line } of release()) console.log(prefix, line)
  }
  const timer = setTimeout(show, quietMs)
  return {
    show,
    add(name: string, prefix: string, line: string) {
      if (held === undefined) console.log(prefix, line)
      else held.push({ name, prefix, line })
    },
    succeed() {
      const lines = release().map(({ name, line }) => `${name} | ${line}\n`)
      if (lines.length === 0) return
      mkdirSync(directory, { recursive: true })
      writeFileSync(`${directory}/startup.log`, lines.join(''))
      console.log(`The members have started. Their log until now is in ${directory}/startup.log.`)
    },
  }
}

/**
 * Runs a cluster on loopback in one terminal, with its data in keelson-data/`directory`. Resolves when all members have
 * exited. The log of the start is shown only if a member exits, or if the start takes longer than `quietMs`.
 */
export async function runMembers(
  directory: string,
  members: readonly LocalMember[],
  hint: string,
  quietMs = 15_000,
): Promise<void> {
  const initialCluster = members.map(({ name, peer }) => `${name}=http://127.0.0.1:${peer}`).join(',')
  const colours = process.stdout.isTTY === true
  const log = startupLog(`keelson-data/${directory}`, quietMs)
  let serving = 0
  const running = members.map(({ name, client, peer, listenPeer = peer, colour, flags = [] }) => {
    const child = spawn(
      process.execPath,
      [
        `${root}/dist/cli/keelson.js`,
        `--name=${name}`,
        `--data-dir=keelson-data/${directory}/${name}`,
        `--listen-client-urls=http://127.0.0.1:${client}`,
        `--advertise-client-urls=http://127.0.0.1:${client}`,
        `--listen-peer-urls=http://127.0.0.1:${listenPeer}`,
        `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-cluster=${initialCluster}`,
        '--log-format=text',
        ...flags,
        ...process.argv.slice(2),
      ],
      { stdio: ['ignore', 'pipe', 'pipe'], env: serverEnvironment() },
    )
    const prefix = colours ? `\x1b[${colour}m${name} |\x1b[0m` : `${name} |`
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => {
        log.add(name, prefix, line)
        // This is the last startup line, so a hint printed after it stays on the screen.
        if (!line.includes('serving client traffic') || ++serving !== members.length) return
        log.succeed()
        console.log(hint)
      })
    }
    child.on('exit', (code, signal) => {
      log.show()
      console.log(prefix, `ended (${signal ?? `code ${code}`})`)
    })
    return child
  })
  const stopAll = (signal: NodeJS.Signals) => {
    for (const child of running) child.kill(signal)
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, stopAll)
  process.on('SIGHUP', () => stopAll('SIGTERM'))
  whenNpmIsGone(() => stopAll('SIGTERM'))
  await Promise.all(running.map((child) => once(child, 'exit')))
}
