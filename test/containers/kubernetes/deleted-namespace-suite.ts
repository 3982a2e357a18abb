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
  // A member that asks before the controller has noticed the deletion may get a restart permit instead.
  for (const { stdout } of logs) assert.match(stdout.join('\n'), /received pod termination intent/)
  assert.match(logs.flatMap(({ stdout }) => stdout).join('\n'), /"intent":"uninstall"/)
})
