/** `kubectl delete namespace` with a running release. src/kubernetes/app/namespace-deletion.ts explains what makes it slow. */
import assert from 'node:assert/strict'
import { eventually } from '../../support/eventually.ts'
import { run, startShell } from '../kit/commands.ts'
import { releaseTest, smallValues } from '../kit/release.ts'

releaseTest('the members of a deleted namespace exit without waiting for each other', 'deleted', async (release, t) => {
  await release.install(smallValues)
  const logs = [0, 1, 2].map((n) => startShell(`kubectl --namespace=${release.namespace} logs --follow keelson-${n}`))
  t.after(() => Promise.all(logs.map((log) => log.kill())))
  await eventually('kubectl follows each log', () => logs.every(({ stdout }) => stdout.length > 0) || undefined)

  const startMs = performance.now()
  await run('kubectl', 'delete', 'namespace', release.namespace)
  t.diagnostic(`the deletion took ${Math.round(performance.now() - startMs)} ms`)
  // Members that ask before the controller has noticed the deletion are told to restart. If all do, the leader lets all exit.
  for (const { stdout } of logs) {
    const shutdown = stdout.filter((line) => /termination intent|delaying shutdown/.test(line)).join('\n')
    assert.match(shutdown, /received pod termination intent/)
    assert.doesNotMatch(shutdown, /the controller is not responding/)
  }
})
