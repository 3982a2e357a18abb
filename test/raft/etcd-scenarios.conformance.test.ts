/** Runs the scenario files of etcd's Raft library on Keelson's core. */
import assert from 'node:assert/strict'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { findEtcdScenarios } from '../support/etcd-scenarios.ts'
import { runConfChangeFile } from './confchange-runner.ts'
import { fastOptions } from './fast-group.ts'
import { runInteractionFile } from './interaction-runner.ts'
import { runQuorumFile } from './quorum-runner.ts'
import { scenarioFiles, usesLeaseReads } from './run-stanzas.ts'
import { ScenarioGroup } from './scenario-group.ts'

/** The fast path must change nothing while no proposal is eligible for it. */
function runInteraction(path: string): string[] {
  const withFastPath = new ScenarioGroup({ ...fastOptions, idOf: () => undefined })
  return [...runInteractionFile(path), ...runInteractionFile(path, withFastPath)]
}

const runners = { confchange: runConfChangeFile, interaction: runInteraction, quorum: runQuorumFile }
const directory = findEtcdScenarios()

if (directory === undefined) test("etcd's Raft scenarios", { skip: 'run npm run tools -- raft-scenarios' })
else {
  for (const [kind, run] of Object.entries(runners)) {
    const paths: string[] = scenarioFiles(join(directory, kind)).filter((path) => !usesLeaseReads(path))
    assert.ok(paths.length > 0, `${directory} has no ${kind}/*.txt`)
    for (const path of paths) test(`scenario ${kind}/${basename(path)}`, () => assert.equal(run(path).join('\n'), ''))
  }
}
