/** Checks in a process of its own that the built `keelson/testing` leaves nothing behind. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { fullFormOnly } from '../../support/full-form.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const entry = new URL('../../../dist/testing/index.js', import.meta.url).href

const program = `
  import { createRequire, registerHooks } from 'node:module'
  const unwanted = /@aws-sdk|@kubernetes|@opentelemetry.(sdk|otlp)|\\.node$/
  registerHooks({
    load(url, context, next) {
      if (unwanted.test(url)) throw new Error('loaded ' + url)
      return next(url, context)
    },
  })
  const listeners = () => process.eventNames().map((name) => String(name) + process.listenerCount(name))
  const listenersBefore = listeners()
  const { TestServer } = await import(${JSON.stringify(entry)})
  async function cycle(options) {
    const server = await TestServer.start(options)
    await server.client().kv.put('key', 'x'.repeat(10_000))
    await server.stop()
  }
  // The last member's buffers are freed a few collections after its sockets close. A leak is part of every sample.
  async function usedBytes() {
    const samples = []
    for (let i = 0; i < 20; i++) {
      await new Promise((resolve) => setTimeout(resolve, 5, gc()))
      const { heapUsed, arrayBuffers } = process.memoryUsage()
      samples.push(heapUsed + arrayBuffers)
    }
    return Math.min(...samples)
  }
  await cycle({ members: 3 })
  for (let i = 0; i < 20; i++) await cycle()
  const before = await usedBytes()
  for (let i = 0; i < 200; i++) await cycle()
  console.log(JSON.stringify({
    growthBytes: (await usedBytes()) - before,
    listenersAdded: listeners().filter((name) => !listenersBefore.includes(name)),
    unwantedModules: Object.keys(createRequire(import.meta.url).cache).filter((path) => unwanted.test(path)),
  }))
`

test('200 starts and stops leave no memory, handle, listener, file or heavy module behind', {
  skip: fullFormOnly,
}, async () => {
  await using directory = await temporaryDirectory()
  const options = { cwd: directory.path, env: { TMPDIR: directory.path, ETCD_NAME: 'for another server' } }
  // The program does not call exit, so it finishes only if no handle is left.
  const args = ['--expose-gc', '--input-type=module', '--eval', program]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { ...options, timeout: 240_000 })
  const { growthBytes, listenersAdded, unwantedModules } = JSON.parse(stdout)
  assert.deepEqual({ stderr, listenersAdded, unwantedModules }, { stderr: '', listenersAdded: [], unwantedModules: [] })
  // Optimized code accounts for some growth. A leaked member would add more than 200 KiB per start.
  assert.ok(growthBytes < 200 * 30 * 1024, `the heap grew by ${growthBytes} bytes`)
  assert.deepEqual(await readdir(directory.path), [])
})

test('the examples of the guide run', async () => {
  const guide = await readFile(new URL('../../../docs/guides/client.md', import.meta.url), 'utf8')
  const examples = [...guide.matchAll(/```ts\n(.*?)```/gs)].map(([, code = '']) =>
    code.replace('keelson/testing', entry),
  )
  assert.equal(examples.length, 1)
  for (const code of examples) await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', code])
})
