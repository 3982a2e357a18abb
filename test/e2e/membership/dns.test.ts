/** Real members whose peer URLs are host names, with a DNS server that the test controls. */

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { TestClient } from '../../support/client.ts'
import { startDnsServer } from '../../support/dns-server.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const skip = spawnSync('unshare', ['-rm', 'true']).status !== 0 && 'mount namespaces are not available here'

async function namedCluster() {
  const directory = await temporaryDirectory()
  const zone = { addresses: ['127.0.0.1', '127.0.0.1', '127.0.0.1'], silent: new Set<number>(), delayMs: 0 }
  const dns = await startDnsServer(async (name, type) => {
    const at = Number(/^m(\d)\.db\.test$/.exec(name)?.[1])
    const address = zone.addresses[at]
    if (address === undefined) return 'NXDOMAIN'
    if (zone.silent.has(at)) return 'silent'
    await pause(zone.delayMs)
    return type === 'A' ? [address] : []
  })
  const resolvConf = join(directory.path, 'resolv.conf')
  writeFileSync(resolvConf, `nameserver ${dns.address}\nsearch db.test\n`)
  const wrapper = ['unshare', '-rm', 'sh', '-c', 'mount --bind "$0" /etc/resolv.conf && exec "$@"', resolvConf]
  const ports = await freePorts(3)
  const running = new Map<number, KeelsonProcess>()
  const start = async (at: number, address = zone.addresses[at]): Promise<void> => {
    const member = KeelsonProcess.spawn({
      dataDir: join(directory.path, `m${at}`),
      wrapper,
      args: [
        `--name=m${at}`,
        `--listen-peer-urls=http://${address}:${ports[at]}`,
        `--initial-advertise-peer-urls=http://m${at}:${ports[at]}`,
        `--initial-cluster=${ports.map((port, i) => `m${i}=http://m${i}:${port}`)}`,
      ],
    })
    running.set(at, member)
    const { bound } = await member.waitForLine(({ msg }) => msg === 'now serving client')
    using client = new TestClient(String(bound))
    await eventually('a write succeeds', () => client.put('k', 'v'))
  }
  return {
    zone,
    start,
    /** Runs keelsonctl against a member, addressed by its host name. */
    async keelsonctl(at: number, ...args: string[]) {
      const line = await running.get(at)?.waitForLine(({ msg }) => msg === 'now serving client')
      const endpoint = String(line?.['bound']).replace('127.0.0.1', `m${at}`)
      const [command = '', ...rest] = [
        ...wrapper,
        process.execPath,
        keelsonctlProgram,
        `--endpoints=${endpoint}`,
        ...args,
      ]
      return promisify(execFile)(command, rest)
    },
    kill: (at: number) => running.get(at)?.kill() ?? assert.fail(),
    async [Symbol.asyncDispose]() {
      await Promise.all([...running.values()].map((member) => member.kill()))
      dns[Symbol.dispose]()
      await directory[Symbol.asyncDispose]()
    },
  }
}

test('a restarted member regains the quorum whatever DNS does', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await namedCluster()
  const { zone, start, kill } = cluster
  const restart = (at: number) => kill(at).then(() => start(at))
  zone.delayMs = 2_500
  await t.test('the cluster forms although lookups take longer than the connect timeout', async () => {
    await Promise.all([0, 1, 2].map((at) => start(at)))
  })
  await t.test("a slow lookup does not count against the client's dial timeout", async () => {
    const { stdout } = await cluster.keelsonctl(0, '--command-timeout=60s', 'get', 'k')
    assert.equal(stdout, 'k\nv\n')
  })
  zone.delayMs = 0
  await t.test("a dead member's name gets no response", async () => {
    await kill(2)
    zone.silent.add(2)
    await restart(1)
  })
  await t.test('no name gets a response', { skip: fullFormOnly }, async () => {
    zone.silent = new Set([0, 1, 2])
    await restart(1)
  })
  await t.test('a name points to a new address', { skip: fullFormOnly }, async () => {
    zone.silent = new Set([2])
    zone.addresses[1] = '127.0.0.2'
    await restart(1)
  })
  await t.test('a name still points to the old address', { skip: fullFormOnly }, async () => {
    await kill(1)
    await start(1, '127.0.0.1')
  })
})
