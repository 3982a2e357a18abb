/** Going back after a restore in place, on a volume that only the member's pod can mount. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const limitMs = 600_000

test('the kept data on a ReadWriteOncePod volume is restored', { skip }, async (t) => {
  const { plane } = release
  const home = testDirectory(t)
  const env = pluginEnvironment(home, plane.kubeconfig)
  const succeed = async (...words: readonly string[]): Promise<string> => {
    await using command = startPlugin(env, ...words)
    assert.equal((await command.ended(limitMs)).code, 0, command.transcript())
    return command.stdout.join('\n')
  }
  const restore = async (name: string): Promise<string> => {
    const preview = await succeed('restore', name, '--dry-run')
    await succeed('restore', name, /--confirm=\w+/.exec(preview)?.[0] ?? assert.fail(preview))
    return eventually('a read after the restore', () => succeed('get', 'order', '--print-value-only'))
  }
  await release.install(
    '--wait',
    'replicaCount=1,controller.replicas=1,minReadySeconds=0,persistence.accessModes={ReadWriteOncePod}',
  )
  await succeed('put', 'order', 'saved')
  await succeed('snapshot', 'save', `${home}/saved.db`)
  await succeed('put', 'order', 'later')
  assert.equal(await restore(`${home}/saved.db`), 'saved')

  const { kept } = JSON.parse(await succeed('backups', '--write-out=json'))
  assert.equal(await restore(kept[0].name), 'later')
  assert.equal(await plane.kubectl('get', 'pods', '--selector=keelson/reader-of', '--output=name'), '')
})
