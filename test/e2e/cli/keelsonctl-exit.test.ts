import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'

/** Completes each write to stdout late, as a full pipe does, and keeps the event loop alive, as an open stdin does. */
const slowReader = `
  const write = process.stdout._write.bind(process.stdout)
  process.stdout._write = (...args) => setImmediate(write, ...args)
  setInterval(() => {}, 1000)`

test('keelsonctl exits once its last output is written, even if that is too little for a drain event', async () => {
  const args = [`--import=data:text/javascript,${encodeURIComponent(slowReader)}`, keelsonctlProgram, 'version']
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000, killSignal: 'SIGKILL' })
  assert.match(stdout, /version/)
})
