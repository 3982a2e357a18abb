/** A snapshot's transfer keeps what it has delivered. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertCaughtUp, assertNoLeftovers, writeMebibytes } from '../../support/large-store.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'

const storeBytes = 20 << 20
const args = ['--unsafe-no-fsync', '--election-timeout=3000']

/** Starts a learner, and holds its snapshot after three quarters of the store. */
async function holdTransfer(cluster: TestCluster, program?: string) {
  const leader = await cluster.leader()
  await writeMebibytes(leader, 'stored', storeBytes >> 20)
  await leader.client.call(methods.defragment, {})
  const learner = await cluster.newMember()
  const request = { peerUrls: [learner.peerUrl], isLearner: true }
  await eventually('a learner is added', () => leader.client.call(methods.memberAdd, request))
  const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')
  learner.args = [...learner.args, `--initial-cluster=${initialCluster}`, '--initial-cluster-state=existing']
  learner.program = program
  const proxy = learner.proxy ?? assert.fail()
  let sentBytes = 0
  let isHeld = false
  proxy.intercept = (chunk, { head, deliver }) => {
    deliver(chunk)
    sentBytes += chunk.length
    if (isHeld || sentBytes < 0.75 * storeBytes) return
    isHeld = true
    proxy.hold('toTarget', (other) => other === head)
  }
  learner.spawn()
  await pollUntil('most of the store has arrived', () => isHeld)
  const finish = async (): Promise<number> => {
    proxy.restore()
    await learner.running.waitForLine(({ msg }) => msg === 'ready to serve client requests')
    await assertCaughtUp(learner, leader)
    for (const member of cluster.members) await assertNoLeftovers(member)
    return sentBytes / storeBytes
  }
  return { leader, learner, proxy, finish }
}

async function waitForDeliveredFiles(learner: ClusterMember): Promise<void> {
  await learner.running.waitForLine(({ msg }) => msg === 'failed to receive a snapshot')
  assert.notDeepEqual(await readdir(join(learner.dataDir, 'member/state.copy.delivered')), [])
}

test('a transfer continues after a broken link', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 1, proxied: true, args })
  const { proxy, finish } = await holdTransfer(cluster)
  proxy.breakAll()
  const ratio = await finish()
  assert.ok(ratio <= 1.3, `${ratio} times the store was sent`)
})

test('a transfer continues after both members were killed', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 1, proxied: true, args })
  const { leader, learner, proxy, finish } = await holdTransfer(cluster)
  await leader.kill()
  proxy.breakAll()
  await waitForDeliveredFiles(learner)
  await learner.kill()
  await leader.start()
  learner.spawn()
  const ratio = await finish()
  assert.ok(ratio <= 1.3, `${ratio} times the store was sent`)
})

test('a new leader continues from the state that its predecessor has sent', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 2, proxied: true, args })
  const { leader, learner, finish } = await holdTransfer(cluster)
  const successor = cluster.members.find((member) => member !== leader) ?? assert.fail()
  await leader.client.call(methods.moveLeader, { targetId: successor.id })
  await successor.client.put('later', 'value')
  await successor.running.waitForLine(({ msg }) => msg === 'failed to send database snapshot')
  const ratio = await finish()
  assert.ok(ratio <= 1.3, `${ratio} times the store was sent`)
  assert.equal(learner.running.lines.filter(({ msg }) => msg === 'receiving database snapshot').length, 1)
})

const oldProgram = previousProgram()
const skip = fullFormOnly || (oldProgram === undefined && missingRelease(previousRelease.version))

for (const role of ['sender', 'receiver'] as const) {
  test(`a broken transfer continues with the previous release as its ${role}`, { skip }, async () => {
    const program = role === 'sender' ? oldProgram : undefined
    await using cluster = await startCluster({ members: 1, proxied: true, args, program })
    const { proxy, finish } = await holdTransfer(cluster, role === 'receiver' ? oldProgram : undefined)
    proxy.breakAll()
    const ratio = await finish()
    assert.ok(ratio <= 1.3, `${ratio} times the store was sent`)
  })
}

test('the previous release takes over the delivered files, and leaves none behind', { skip }, async () => {
  await using cluster = await startCluster({ members: 1, proxied: true, args })
  const { learner, proxy, finish } = await holdTransfer(cluster)
  proxy.cut()
  await waitForDeliveredFiles(learner)
  await learner.kill()
  learner.program = oldProgram
  learner.spawn()
  await finish()
})
