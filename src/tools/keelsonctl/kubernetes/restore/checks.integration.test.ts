import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkMembers, chooseRevision, chooseVolume, confirmationCode } from './checks.ts'

const volumes = (...gigabytes: number[]) => gigabytes.map((free, i) => ({ name: `k-${i}`, freeBytes: free * 1e9 }))

test('a restore is rejected while a pod could ignore it', () => {
  const container = {
    name: 'keelson',
    image: 'keelson:0.5.0',
    args: ['--membership=managed'],
    env: [{ name: 'KEELSON_REPLACED_IDS' }],
  }
  const check = (changes: object) => () =>
    checkMembers([
      { name: 'k-0', container },
      { name: 'k-1', container: { ...container, ...changes } },
    ])
  assert.doesNotThrow(check({}))
  assert.throws(check({ image: 'keelson:0.4.0' }), /different images/)
  assert.throws(check({ env: [] }), /k-1 lacks the variable/)
  assert.throws(check({ args: [] }), /no controller/)
})

test('every volume needs room for the restored data, and one also for the file', () => {
  assert.equal(chooseVolume(volumes(2, 3, 9), 1e9).name, 'k-1')
  assert.throws(() => chooseVolume(volumes(2, 2, 2), 1e9), /not enough free space.*Raise persistence.size/)
  assert.throws(() => chooseVolume(volumes(9, 9, 1), 1e9), /k-2 has 1.0 GB/)
})

test('the new revision exceeds that of the members, of other backups and of an earlier restore', () => {
  const restore = { backup: '', code: '', expiresMs: 0, minRevision: 3e9 }
  assert.equal(chooseRevision({ highestRevision: 5 }, [{ revision: 1e9 + 7 }, {}], undefined), 2e9 + 7)
  assert.equal(chooseRevision({ highestRevision: 2e9 }, [{ revision: 1 }], undefined), 3e9)
  assert.equal(chooseRevision({ highestRevision: 5 }, [{}], { restore }), 4e9)
})

test('a confirmation code is valid for one backup and one cluster', () => {
  const code = (revision: number, nonce: string) =>
    confirmationCode({ revision, keys: 1, bytes: 1 }, { nonce, clusterId: 1n })
  assert.equal(new Set([code(1, 'a'), code(1, 'a'), code(2, 'a'), code(1, 'b')]).size, 3)
})
