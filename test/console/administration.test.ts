/** The error paths of the administrative screens, in Chromium. The steps of a test run in order, and share its cluster. */
import { test } from 'node:test'
import { chromiumPath } from '../support/browser.ts'
import { startCluster } from '../support/cluster.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { administrationSteps } from './steps/administration.ts'
import { membershipSteps } from './steps/membership.ts'
import { runSteps, startConsoleProxy } from './steps/step.ts'

const skip = chromiumPath === undefined && 'no chromium on the PATH'
// A browser on a busy machine must not make members look too inactive for a membership change.
const args = ['--bcrypt-cost=4', '--strict-reconfig-check=false']

test('administration on one member', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  await runSteps(t, cluster, cluster.member(0).endpoint, administrationSteps)
})

test('administration on three members, through keelsonctl console', { skip: fullFormOnly || skip }, async (t) => {
  await using cluster = await startCluster({ args: [...args, '--election-timeout=3000'] })
  await using proxy = await startConsoleProxy([cluster.member(0).endpoint])
  await runSteps(t, cluster, proxy.base, { ...administrationSteps, ...membershipSteps })
})
