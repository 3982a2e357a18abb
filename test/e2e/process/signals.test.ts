import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const userSignals = ['SIGUSR1', 'SIGUSR2'] as const
/** If the debugger does open, it takes a free port instead of 9229. */
const nodeArgs = ['--inspect-port=0']

function run(program: string, args: readonly string[]) {
  const path = fileURLToPath(new URL(`../../../dist/cli/${program}.js`, import.meta.url))
  const child = spawn(process.execPath, [...nodeArgs, path, ...args], { env: {} })
  const state = { child, output: '', closed: once(child, 'close'), [Symbol.dispose]: () => void child.kill('SIGKILL') }
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (state.output += text))
  return state
}

test('the server and keelsonctl ignore SIGUSR1 and SIGUSR2', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, nodeArgs })
  using client = new TestClient(server.endpoint)
  await client.put('k', 'before')
  using watch = run('keelsonctl', [`--endpoints=${server.endpoint}`, 'watch', '--rev=1', 'k'])
  await eventually('the watch runs', () => watch.output.includes('before') || undefined)
  for (const signal of userSignals) {
    server.signal(signal)
    watch.child.kill(signal)
  }
  await client.put('k', 'after')
  await eventually(
    'the watch ends or continues',
    () => watch.output.includes('after') || watch.child.signalCode || undefined,
  )
  assert.match(watch.output, /after/)
  assert.deepEqual(await server.stop(), { code: 0, signal: null })
  assert.doesNotMatch(server.transcript() + watch.output, /Debugger/)
})

test('the controller ignores SIGUSR1 and SIGUSR2', { skip: fullFormOnly }, async (t) => {
  await using data = await temporaryDirectory()
  const api = createServer((_request, response) => response.writeHead(503).end()).listen(0, '127.0.0.1')
  t.after(() => api.close().closeAllConnections())
  await once(api, 'listening')
  const cluster = {
    server: `http://127.0.0.1:${(api.address() as AddressInfo).port}`,
    'insecure-skip-tls-verify': true,
  }
  const kubeconfig = join(data.path, 'kubeconfig')
  const contexts = [{ name: 'test', context: { cluster: 'test', user: 'test' } }]
  const users = [{ name: 'test', user: {} }]
  writeFileSync(
    kubeconfig,
    JSON.stringify({ clusters: [{ name: 'test', cluster }], users, contexts, 'current-context': 'test' }),
  )
  using controller = run('keelson-controller', [
    '--statefulset=db',
    '--namespace=test',
    '--listen=127.0.0.1:0',
    `--kubeconfig=${kubeconfig}`,
  ])
  const nextRequest = async (): Promise<void> => {
    await Promise.race([once(api, 'request'), controller.closed.then(() => assert.fail(controller.output))])
  }
  await nextRequest()
  for (const signal of userSignals) controller.child.kill(signal)
  controller.child.kill('SIGTERM')
  assert.deepEqual(await controller.closed, [0, null])
  assert.doesNotMatch(controller.output, /Debugger/)
})
