/**
 * Tests every screen of the console in Chromium against three real members. The steps run in order and share the
 * cluster and the browser. After changing the page, review the images that this test writes to `screenshots/`.
 */

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { Client } from '../../src/client/index.ts'
import { chromiumPath, Tab } from '../support/browser.ts'
import { startCluster } from '../support/cluster.ts'
import { fullFormOnly, isFullForm } from '../support/full-form.ts'
import { accessSteps } from './steps/access.ts'
import { clusterSteps } from './steps/cluster.ts'
import { hostileSteps } from './steps/hostile.ts'
import { quotaSteps } from './steps/quotas.ts'
import { readingSteps } from './steps/reading.ts'
import { regionSteps } from './steps/regions.ts'
import { omitInspections, runStep } from './steps/step.ts'
import { writingSteps } from './steps/writing.ts'

/** No step of the short form may depend on the state that these steps leave. */
const fullFormSteps = new Set([
  'a button goes back by an hour',
  'a restore at a quota deletes first if that makes room, and deletes nothing otherwise',
  'a learner is promoted and removed',
  'root revokes permissions and disables authentication',
  'the page reconnects to a restarted member, and offers no edits if its console is read-only',
  'the fast path is shown as closed if only one member enables it',
])

test("the page's files total under 200 KiB compressed", () => {
  const folder = new URL('../../dist/protocols/console/page/', import.meta.url)
  const bytes = readdirSync(folder).reduce((sum, name) => sum + gzipSync(readFileSync(new URL(name, folder))).length, 0)
  assert.ok(bytes < 200 * 1024, `${bytes} bytes`)
})

test('the console works in a browser', { skip: chromiumPath === undefined && 'no chromium on the PATH' }, async (t) => {
  // A browser on a busy machine must not trigger an election, or make members look too inactive for a membership
  // change.
  await using cluster = await startCluster({
    args: ['--bcrypt-cost=4', '--election-timeout=5000', '--strict-reconfig-check=false'],
  })
  await using tab = await Tab.open(cluster.member(0).endpoint)
  if (!isFullForm) omitInspections(tab, /^phone-(?!cluster|clients)/)
  const client = new Client({ endpoints: [tab.endpoint], dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  t.after(() => client.close())
  const steps = {
    ...readingSteps,
    ...writingSteps,
    ...quotaSteps,
    ...hostileSteps,
    ...clusterSteps,
    ...accessSteps,
    ...regionSteps,
  }
  for (const [name, step] of Object.entries(steps)) {
    const skip = fullFormSteps.has(name) && fullFormOnly
    await t.test(name, { skip }, () => runStep(tab, () => step({ tab, client, cluster })))
  }
})
