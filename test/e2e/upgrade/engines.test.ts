/** Data moves between the image's RocksDB, the npm package's, and that of the previous release. */
import assert from 'node:assert/strict'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { copyBuild, imageEngineVersion, missingImageEngine } from '../../support/image-engine.ts'
import { damageTables, fillStore } from '../../support/large-store.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = previousProgram()
const skip = missingImageEngine || (release === undefined && missingRelease(previousRelease.version))
const directory = testDirectory({ after })
const programs = {
  image: skip ? '' : copyBuild(join(directory, 'image'), 'image'),
  package: skip ? '' : copyBuild(join(directory, 'package'), 'package'),
  previous: release,
}
const versions = { image: imageEngineVersion, package: '6.17.3', previous: '6.17.3' }

const readHash = async ({ client }: ClusterMember) => (await client.call(methods.hashKv, {})).hash
const stateOf = ({ dataDir }: ClusterMember): string => join(dataDir, 'member/state')

/** Each program follows each other one. */
const order = [
  'image',
  'previous',
  'image',
  'package',
  'image',
  'image',
  'previous',
  'package',
  'previous',
  'image',
] as const

for (const stop of ['kill', 'stop'] as const) {
  test(`a directory moves between the engines in any order, after a ${stop}`, {
    skip: (stop === 'stop' && fullFormOnly) || skip,
  }, async () => {
    await using cluster = await startCluster({ members: 1, program: programs.image })
    const member = cluster.member(0)
    await fillStore(member)
    // Only a start from an index checkpoint can do without counting the rows.
    await member.stop()
    await member.start()
    for (const [round, name] of order.slice(1, isFullForm ? undefined : 4).entries()) {
      await member.client.put(`round/${round}`, name)
      if (round % 3 === 1) await member.client.call(methods.defragment, {})
      await member.client.put('last', name)
      const hash = await readHash(member)
      await member[stop]()
      member.program = programs[name]
      const { lines } = await member.start()
      assert.equal(String(await member.client.get('last')), name)
      assert.equal(await readHash(member), hash, name)
      assert.equal(lines.slice(0, 5).find((line) => 'rocksdb-version' in line)?.['rocksdb-version'], versions[name])
      // The other engine's records must spare this one from counting the rows.
      const loaded = lines.find((line) => 'counted-rows' in line)
      assert.deepEqual([loaded?.['counted-rows'], loaded?.['reason']], [false, undefined], name)
      assert.deepEqual(
        lines.filter(({ level }) => level === 'error'),
        [],
        name,
      )
      assert.deepEqual(
        (await readdir(stateOf(member))).filter((file) => file.endsWith('.unusable')),
        [],
      )
    }
  })
}

for (const [leaderName, followerName] of [
  ['image', 'previous'],
  ['previous', 'image'],
  ['image', 'package'],
  ['package', 'image'],
] as const) {
  test(`a leader (${leaderName}) repairs a lost and a damaged state (${followerName}) with its files`, {
    skip: fullFormOnly || skip,
  }, async () => {
    await using cluster = await startCluster({
      args: ['--election-timeout=2000', '--value-cache-bytes=1048576'],
      prepare: ({ members }) => {
        for (const [i, member] of members.entries()) member.program = programs[i === 0 ? followerName : leaderName]
      },
    })
    const follower = cluster.member(0)
    const isRepaired = ({ msg }: { msg: string }): boolean => msg === 'repaired the state from a peer'
    await fillStore(follower)
    await follower.stop()
    await rm(stateOf(follower), { recursive: true })
    await (await follower.start()).waitForLine(isRepaired)
    assert.ok(follower.running.lines.some(({ format }) => format === 'files'))
    await cluster.assertConsistent()

    await follower.stop()
    await follower.start()
    await damageTables(follower)
    await assert.rejects(follower.client.call(methods.range, { key: 'large/', rangeEnd: 'large0' }))
    await follower.running.waitForLine(isRepaired)
    await eventually('the member serves', () => follower.client.put('k', 'v'))
    await cluster.assertConsistent()
  })
}
