/** A stop is never lost, and a kill always works, also in process 1, which gets only the signals that it handles. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtProgram, KeelsonProcess } from '../../support/keelson-process.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { container, insideOf, lacksPidNamespaces as skip } from '../../support/pid-namespace.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const preload = (code: string): string => `--import=data:text/javascript,${encodeURIComponent(code)}`
/** With a memory limit, the server restarts itself to set the allocator's thresholds. */
const restarts = ['--memory-limit-bytes=512MiB']

test('a signal just before execve stops the server', async (t) => {
  const code = `const { execve } = process
    process.execve = (...args) => { process.kill(process.pid, 'SIGTERM'); execve(...args) }`
  await using server = KeelsonProcess.spawn({ dataDir: testDirectory(t), args: restarts, nodeArgs: [preload(code)] })
  assert.deepEqual(await server.ended(), { code: null, signal: 'SIGTERM' })
})

test('a signal stops process 1 while the restarted server has no handler', { skip }, async (t) => {
  const code = `const first = process.env._KEELSON_RESTARTED
    if (first !== undefined) process.kill(Number(first), 'SIGTERM')`
  const options = { args: restarts, nodeArgs: [preload(code)], wrapper: container }
  await using server = KeelsonProcess.spawn({ dataDir: testDirectory(t), ...options })
  assert.ok([0, 143].includes((await server.ended()).code ?? -1), server.transcript())
})

test('a server that was restarted by process 1 shuts down cleanly', { skip }, async (t) => {
  await using server = await KeelsonProcess.start({ dataDir: testDirectory(t), args: restarts, wrapper: container })
  process.kill(await insideOf(server), 'SIGINT')
  assert.equal((await server.ended()).code, 0)
  assert.match(server.transcript(), /closed etcd server/)
})

test('keelsonctl as process 1 exits on a signal that its command does not handle', { skip }, async (t) => {
  const silent = createServer((socket) => socket.resume().on('error', () => socket.destroy())).listen(0, '127.0.0.1')
  t.after(() => silent.close())
  await once(silent, 'listening')
  const endpoint = `--endpoints=127.0.0.1:${(silent.address() as AddressInfo).port}`
  const args = [endpoint, '--dial-timeout=1h', '--command-timeout=1h', 'get', 'k']
  await using client = new LoggedProcess([...container, process.execPath, keelsonctlProgram, ...args])
  await client.waitFor('keelsonctl connects', once(silent, 'connection'))
  process.kill(await insideOf(client), 'SIGTERM')
  assert.equal((await client.ended()).code, 143)
})

test('the controller as process 1 exits on a signal while it loads', { skip: fullFormOnly || skip }, async (t) => {
  // Every program adds this listener before it loads its main modules.
  const code = `process.on('newListener', (name) => name === 'SIGUSR1' && process.kill(process.pid, 'SIGTERM'))`
  const program = join(builtProgram, '../keelson-controller.js')
  const api = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  t.after(() => api.close())
  await once(api, 'listening')
  const cluster = { server: `https://127.0.0.1:${(api.address() as AddressInfo).port}` }
  const contexts = [{ name: 'test', context: { cluster: 'test' } }]
  const kubeconfig = join(testDirectory(t), 'kubeconfig')
  writeFileSync(
    kubeconfig,
    JSON.stringify({ clusters: [{ name: 'test', cluster }], contexts, 'current-context': 'test' }),
  )
  const args = ['--statefulset=db', '--namespace=test', '--listen=127.0.0.1:0', `--kubeconfig=${kubeconfig}`]
  await using controller = new LoggedProcess([...container, process.execPath, preload(code), program, ...args])
  assert.ok([0, 143].includes((await controller.ended()).code ?? -1), controller.transcript())
})

const lacksTini = spawnSync('tini', ['--version']).status !== 0 && 'needs tini'

test("the image's commands stop a program that has no handler yet", { skip: skip || lacksTini }, async () => {
  const env = {
    LAUNCH: readFileSync(fileURLToPath(new URL('../../../deploy/launch', import.meta.url)), 'utf8'),
    PROGRAM: '#!/bin/sh\necho "$0" "$1"; exec sleep 600',
  }
  const image = `mount -t tmpfs image /opt; mkdir -p /opt/keelson/bin; cd /opt
    printenv LAUNCH >etcd; printenv PROGRAM >keelson/bin/etcd; chmod +x etcd keelson/bin/etcd; exec ./etcd 'a b'`
  await using command = new LoggedProcess([...container, 'sh', '-ec', image], { env })
  assert.deepEqual(await command.takeStdout(1), ['/opt/keelson/bin/etcd a b'])
  process.kill(await insideOf(command), 'SIGTERM')
  assert.equal((await command.ended()).code, 143)
})

for (const execveWorks of [true, false]) {
  const name = `process 1 kills itself while a pool thread is blocked, ${execveWorks ? 'with execve' : 'even if execve fails'}`
  test(name, { skip }, async (t) => {
    const code = `${execveWorks ? '' : "process.execPath = '/missing'"}
      const { killProcess } = await import('${new URL('../../../dist/platform/io/kill-process.js', import.meta.url)}')
      const { open } = await import('node:fs/promises')
      open('fifo')
      process.once('exit', killProcess)
      console.log('exiting')
      process.exit(0)`
    const shell = ['sh', '-ec', 'ulimit -c 0; mkfifo fifo; exec "$@"', 'sh']
    const words = [...container, ...shell, process.execPath, '--input-type=module', '--eval', code]
    await using stuck = new LoggedProcess(words, { cwd: testDirectory(t) })
    const exit = await stuck.ended()
    assert.deepEqual(stuck.stdout, ['exiting'])
    if (execveWorks) assert.equal(exit.code, 137)
    else assert.notEqual(exit.signal, null)
  })
}
