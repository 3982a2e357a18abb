import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { test } from 'node:test'
import { fastOptions } from './fast-group.ts'
import { rewriteInteractionFile, runInteractionFile } from './interaction-runner.ts'
import { scenarioFiles } from './run-stanzas.ts'
import { ScenarioGroup } from './scenario-group.ts'

const own = new URL('scenarios/interaction', import.meta.url).pathname

for (const path of scenarioFiles(own)) {
  if (process.env['UPDATE'] !== undefined) rewriteInteractionFile(path)
  test(`local scenario interaction/${basename(path)}`, () => assert.equal(runInteractionFile(path).join('\n'), ''))
}

test('every scenario runs unchanged with the fast path enabled and no eligible proposals', () => {
  for (const path of scenarioFiles(own)) {
    const group = new ScenarioGroup({ ...fastOptions, idOf: () => undefined })
    assert.equal(runInteractionFile(path, group).join('\n'), '')
  }
})
