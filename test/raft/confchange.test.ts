import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { test } from 'node:test'
import { runConfChangeFile } from './confchange-runner.ts'
import { etcdScenarioFiles, noEtcdScenarios } from './run-stanzas.ts'

if (noEtcdScenarios) test('confchange scenarios', { skip: noEtcdScenarios })
for (const path of etcdScenarioFiles('confchange')) {
  test(`scenario confchange/${basename(path)}`, () => assert.equal(runConfChangeFile(path).join('\n'), ''))
}
