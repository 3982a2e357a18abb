/**
 * Saves the image's code caches next to the scripts in `dist/programs`. It runs on the target platform during the image's build, because
 * a cache fits only one build of Node.js.
 *
 * A program that runs with `_KEELSON_TRAINING=1` adds the functions that it has called to its cache when it exits. Here `keelsonctl` and
 * one member of a cluster of two do so. That member starts, leads, follows and restarts.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

interface Member {
  readonly name: string
  readonly clientUrl: string
  readonly peerUrl: string
}

interface MemberStatus {
  readonly header: { readonly member_id: number }
  readonly leader: number
}

/** Only stops a build that hangs. An emulated processor is many times slower than a real one. */
const timeoutMinutes = 30

const programPath = (name: string) => fileURLToPath(new URL(`../dist/cli/${name}.js`, import.meta.url))
const run = (name: string, args: readonly string[], env: NodeJS.ProcessEnv) =>
  promisify(execFile)(process.execPath, [programPath(name), ...args], { env, timeout: timeoutMinutes * 60_000 })
const plain = { PATH: process.env['PATH'], NODE_DISABLE_COMPILE_CACHE: '1' }
const training = { ...plain, _KEELSON_TRAINING: '1' }

async function findFreePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

const directory = mkdtempSync(join(tmpdir(), 'keelson-training-'))
const children = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
})

const ports = await findFreePorts(4)
const describeMember = (name: string, i: number): Member => ({
  name,
  clientUrl: `http://127.0.0.1:${ports[2 * i]}`,
  peerUrl: `https://127.0.0.1:${ports[2 * i + 1]}`,
})
const trainee = describeMember('trainee', 0)
const partner = describeMember('partner', 1)

/** Resolves once the member serves clients, to a function that stops it and returns its log. Any other exit of the member fails the training. */
async function startMember(
  { name, clientUrl, peerUrl }: Member,
  env: NodeJS.ProcessEnv,
): Promise<() => Promise<string>> {
  const args = [
    `--name=${name}`,
    `--data-dir=${join(directory, name)}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=${[trainee, partner].map((member) => `${member.name}=${member.peerUrl}`)}`,
    '--peer-auto-tls',
    // A member's request timeout grows with its election timeout.
    '--heartbeat-interval=200',
    '--election-timeout=10000',
  ]
  const child = spawn(process.execPath, [programPath('keelson'), ...args], {
    env,
    stdio: ['ignore', 'inherit', 'pipe'],
    timeout: timeoutMinutes * 60_000,
    killSignal: 'SIGKILL',
  })
  children.add(child)
  const log: string[] = []
  let isStopping = false
  const exited = once(child, 'close').then(([code, signal]) => {
    if (!isStopping || code !== 0) throw new Error(`${name} exited with ${signal ?? code}:\n${log.join('\n')}`)
    return log.join('\n')
  })
  const ready = new Promise<void>((resolve) => {
    createInterface(child.stderr).on('line', (line) => {
      log.push(line)
      if (line.includes('ready to serve client requests')) resolve()
    })
  })
  await Promise.race([ready, exited])
  return () => {
    isStopping = true
    child.kill('SIGTERM')
    return exited
  }
}

const timeouts = [`--dial-timeout=${timeoutMinutes}m`, `--command-timeout=${timeoutMinutes}m`]

async function keelsonctl({ clientUrl }: Member, ...args: string[]): Promise<string> {
  return (await run('keelsonctl', [`--endpoints=${clientUrl}`, ...timeouts, ...args], training)).stdout
}

async function readStatus(member: Member): Promise<MemberStatus> {
  const [{ Status }] = JSON.parse(await keelsonctl(member, 'endpoint', 'status', '--write-out=json'))
  return Status
}

async function useCluster(): Promise<void> {
  const [, lease] = (await keelsonctl(trainee, 'lease', 'grant', '3600')).split(' ')
  await keelsonctl(trainee, 'put', 'key', 'value', `--lease=${lease}`)
  await keelsonctl(partner, 'put', 'other', 'value')
  await keelsonctl(trainee, 'get', 'key')
  await keelsonctl(trainee, 'del', 'key')
  await keelsonctl(trainee, 'endpoint', 'health')
  for (const path of ['/health', '/livez', '/readyz', '/metrics']) await (await fetch(trainee.clientUrl + path)).text()
}

async function transferLeadership(): Promise<void> {
  const { header, leader } = await readStatus(trainee)
  const [from, to] = header.member_id === leader ? [trainee, partner] : [partner, trainee]
  const members = (await keelsonctl(trainee, 'member', 'list')).split('\n').map((line) => line.split(', '))
  const [id] = members.find(([, , name]) => name === to.name) ?? []
  assert(id !== undefined, `the member list lacks ${to.name}`)
  await keelsonctl(from, 'move-leader', id)
}

function assertCacheAccepted(script: string, log: string): void {
  if (!new RegExp(`V8 accepted the code cache .*/${script}\\.cjs\\.cache$`, 'm').test(log))
    throw new Error(`${script} does not use its code cache:\n${log}`)
}

// The members run without this variable, with which they would take the health socket of any other member in this namespace.
await run('keelson', ['--version'], { ...training, _KEELSON_IMAGE: '1' })
const [stopTrainee, stopPartner] = await Promise.all([startMember(trainee, training), startMember(partner, plain)])
await useCluster()
await transferLeadership()
await useCluster()
await stopTrainee()
const stopRestarted = await startMember(trainee, training)
await keelsonctl(trainee, 'get', 'other')
const snapshot = join(directory, 'snapshot.db')
// A save changes a V8 flag, so it cannot add to a cache.
await run('keelsonctl', [`--endpoints=${trainee.clientUrl}`, ...timeouts, 'snapshot', 'save', snapshot], plain)
await keelsonctl(trainee, 'snapshot', 'status', snapshot)
await stopRestarted()

const checking = { ...plain, NODE_DEBUG: 'keelson' }
const stopChecked = await startMember(trainee, checking)
const [memberLog] = await Promise.all([stopChecked(), stopPartner()])
assertCacheAccepted('keelson', memberLog)
assertCacheAccepted('keelson-server', memberLog)
const { stderr: clientLog } = await run('keelsonctl', ['snapshot', 'status', snapshot], checking)
assertCacheAccepted('keelsonctl', clientLog)
assertCacheAccepted('keelsonctl-more', clientLog)
