import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { commandOutput } from '../../support/run-command.ts'

test('the tests of the work queue example pass on the built package', async () => {
  const file = fileURLToPath(new URL('../../../examples/work-queue/work-queue.test.mjs', import.meta.url))
  // With this runner's environment, the child would report to it instead of printing.
  const output = await commandOutput(process.execPath, ['--test-reporter=tap', file], { env: {} })
  assert.match(output, /^# pass [1-9]\d*\n# fail 0$/m)
})
