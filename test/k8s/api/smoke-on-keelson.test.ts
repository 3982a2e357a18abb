/** Runs the control plane's own smoke test with three Keelson members as its store. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { ApiServerStore } from '../../support/kubernetes/api-server-store.ts'
import { script, skipLong } from '../../support/kubernetes/control-plane.ts'

const run = promisify(execFile)

test("the control plane's smoke test passes, including a stop and restart", {
  skip: skipLong,
}, async (t) => {
  await using store = await ApiServerStore.start([])
  // Keep the output even if the script fails.
  const { stdout } = await run(script('smoke'), [store.programs]).catch((error) => error)
  const result = /^\d+ passed, (\d+) failed$/m.exec(stdout)
  assert.equal(result?.[1], '0', stdout)
  t.diagnostic(result?.[0] ?? '')
})
