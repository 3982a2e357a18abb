import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { freePorts } from '../../../../test/support/free-port.ts'
import { openHost } from '../../../../test/support/host.ts'
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts'
import { encodeVersion, supportedLevel } from '../../../state/cluster/protocol-level.ts'
import { exitCodeForError } from './startup-error.ts'

test('a member exits and cannot restart if its cluster uses a protocol level that it does not support', async (t) => {
  await using directory = await temporaryDirectory()
  const [port] = await freePorts(1)
  const config = {
    name: 'one',
    dataDir: directory.path,
    initialCluster: [{ name: 'one', peerUrls: [`http://127.0.0.1:${port}`] }],
  }
  const ends: unknown[] = []
  const host = await openHost({ config, onFatal: (error) => ends.push(error) })
  t.after(() => host.stop())
  await host.start()
  await eventually('it leads', () => host.member.isLeader || undefined)
  const ver = encodeVersion('3.7.0', supportedLevel + 1)
  await new Promise((resolve) => {
    host.member.consensus.propose({ case: 'clusterVersionSet', value: { ver } }, resolve)
  })
  assert.deepEqual(ends.map(exitCodeForError), [6])
  await host.stop()

  await assert.rejects(openHost({ config }), (error) => exitCodeForError(error) === 6 && String(error).includes(ver))
})
