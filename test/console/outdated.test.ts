/** The console while other clients and users change things, in Chromium. The steps run in order, and share one member. */
import { test } from 'node:test'
import { chromiumPath } from '../support/browser.ts'
import { startCluster } from '../support/cluster.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { loginSteps } from './steps/logins.ts'
import { outdatedSteps } from './steps/outdated.ts'
import { runSteps } from './steps/step.ts'
import { textSteps } from './steps/text.ts'

test('the console neither shows nor acts on a state that has ended', {
  skip: fullFormOnly || (chromiumPath === undefined && 'no chromium on the PATH'),
}, async (t) => {
  await using cluster = await startCluster({ members: 1, args: ['--bcrypt-cost=4'] })
  await runSteps(t, cluster, cluster.member(0).endpoint, { ...outdatedSteps, ...textSteps, ...loginSteps })
})
