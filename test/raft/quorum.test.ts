import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { test } from 'node:test'
import { runQuorumFile } from './quorum-runner.ts'
import { etcdScenarioFiles, noEtcdScenarios } from './run-stanzas.ts'

if (noEtcdScenarios) test('quorum scenarios', { skip: noEtcdScenarios })
for (const path of etcdScenarioFiles('quorum')) {
  test(`scenario quorum/${basename(path)}`, () => assert.equal(runQuorumFile(path).join('\n'), ''))
}
