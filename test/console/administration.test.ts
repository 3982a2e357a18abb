/** The error paths of the administrative screens, in Chromium. The steps of a test run in order, and share its cluster. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { startCluster, type TestCluster } from '../support/cluster.ts'
import { withDeadline } from '../support/deadline.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { minimalEnv } from '../support/minimal-env.ts'
import { keelsonctlProgram } from '../support/run-keelsonctl.ts'
import { administrationSteps } from './steps/administration.ts'
import { membershipSteps } from './steps/membership.ts'
import { runStep, type Steps } from './steps/step.ts'

const skip = chromiumPath === undefined && 'no chromium on the PATH'
// A browser on a busy machine must not make members look too inactive for a membership change.
const args = ['--bcrypt-cost=4', '--strict-reconfig-check=false']

/** @param base the page's address up to `/ui/`, without the scheme */
async function runSteps(t: TestContext, cluster: TestCluster, base: string, steps: Steps): Promise<void> {
  await using tab = await Tab.open(base)
  await using client = new Client({ endpoints: cluster.endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  for (const [name, step] of Object.entries(steps))
    await t.test(name, () => runStep(tab, () => step({ tab, client, cluster })))
}

test('administration on one member', { skip }, async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  await runSteps(t, cluster, cluster.member(0).endpoint, administrationSteps)
})

test('administration on three members, through keelsonctl console', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ args: [...args, '--election-timeout=3000'] })
  const words = [keelsonctlProgram, `--endpoints=${cluster.member(0).endpoint}`, 'console']
  const proxy = spawn(process.execPath, words, { env: minimalEnv, stdio: ['ignore', 'pipe', 'ignore'] })
  t.after(() => proxy.kill())
  const [line] = await withDeadline('keelsonctl prints its URL', once(proxy.stdout, 'data'))
  const base = String(line).replace(/^http:\/\/|\/\s*$/g, '')
  await runSteps(t, cluster, base, { ...administrationSteps, ...membershipSteps })
})
