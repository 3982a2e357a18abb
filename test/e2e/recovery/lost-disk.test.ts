import assert from 'node:assert/strict'
import { readFile, rm } from 'node:fs/promises'
import { test } from 'node:test'
import { describeReplacement } from '../../../src/rules/replacement-advice.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const listCommands = (advice: string): string[] => advice.match(/(?<=keelsonctl )member [^;`]+/g) ?? []

test('the runbook replaces a member with the commands that the member and doctor print', async () => {
  const page = await readFile(new URL('../../../docs/runbooks.md', import.meta.url), 'utf8')
  const [section = ''] = /^## Replace a member\n.*?(?=^## )/ms.exec(page) ?? []
  const advice = describeReplacement({ name: 'NAME', peerUrls: ['PEER_URL'] })
  assert.deepEqual(listCommands(section).slice(0, 2), listCommands(advice))
  assert.match(section, /--join/)
})

test('a member that has lost its disk prints, without a stack trace, steps that work with authentication', async () => {
  await using cluster = await startCluster({ args: ['--bcrypt-cost=4'] })
  const leader = await cluster.leader()
  const [lost = assert.fail()] = await cluster.followers()
  const ctl = (line: string) => runKeelsonctl([`--endpoints=${leader.endpoint}`, '--user=root:pw', ...line.split(' ')])
  for (const line of ['user add root:pw', 'auth enable']) assert.equal((await ctl(line)).status, 0)
  await lost.kill()
  await rm(lost.dataDir, { recursive: true })
  const names = { name: lost.name, peerUrls: [lost.peerUrl] }

  const expected = cluster.members
    .filter((member) => member !== lost)
    .map(({ peerUrl }) => describeReplacement({ ...names, id: lost.idHex, joinUrl: peerUrl }))
  await eventually('doctor gives the steps', async () => {
    const { stdout } = await runKeelsonctl([`--endpoints=${leader.endpoint}`, '--user=root:pw', 'doctor'], {
      env: { KEELSONCTL_DIAL_TIMEOUT: '1s' },
    })
    return expected.some((steps) => stdout.includes(steps)) || undefined
  })

  const failed = lost.spawn()
  assert.equal((await lost.ended()).code, 7)
  const last = failed.lines.at(-1)
  const advice = String(last?.['advice'])
  assert.ok(advice.includes(describeReplacement(names)), advice)
  assert.doesNotMatch(JSON.stringify(last), /stack|snapshot save|initial-cluster-state/)

  await rm(lost.dataDir, { recursive: true })
  for (const line of listCommands(advice))
    await eventually(`${line} succeeds`, async () => (await ctl(line)).status === 0 || undefined)
  lost.args = ['--bcrypt-cost=4', `--join=${leader.peerUrl}`]
  await lost.spawn().waitForLine(({ msg }) => msg === 'promoted to a voter')
})
