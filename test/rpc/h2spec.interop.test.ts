/** Runs h2spec, an HTTP/2 conformance suite, against the client port with the native host, in plaintext and over TLS. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import test, { type TestContext } from 'node:test'
import { ClientPort } from '../../src/protocols/rpc/client-port.ts'
import { TestCa } from '../support/certificates.ts'
import { silentLog } from '../support/fakes/api.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import { suitesMissing as skip, suiteProgram } from './suites.ts'

/** Runs all cases, including those for SHOULD requirements. */
async function conforms(t: TestContext, words: readonly string[], tls: boolean): Promise<void> {
  const port = new ClientPort({
    grpc: startNativeHost([], { maxConcurrentStreams: 100 }),
    http: (request, response) => {
      request.resume()
      request.on('end', () => response.end('an answer with a body'))
    },
    log: silentLog,
  })
  t.after(() => port.drain(0))
  const pair = tls ? new TestCa('test authority').issue({ cn: 'server', hosts: ['127.0.0.1', 'localhost'] }) : undefined
  const bound = await port.listen({ host: '127.0.0.1', port: 0 }, pair && { options: () => pair })
  assert.ok('port' in bound)
  const args = ['--strict', '-h', '127.0.0.1', '-p', String(bound.port), '-o', '5', ...words]
  const child = spawn(suiteProgram('h2spec'), args, { stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString()
  })
  await once(child, 'close')
  assert.match(output, /\n146 tests, 146 passed, 0 skipped, 0 failed/, output.slice(output.indexOf('Failures:')))
}

test('h2spec passes in plaintext', { skip }, (t) => conforms(t, [], false))

test('h2spec passes over TLS', { skip }, (t) => conforms(t, ['-t', '-k'], true))
