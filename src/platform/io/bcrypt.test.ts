import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { loadBcrypt } from './bcrypt.ts'

const reasons: string[] = []
const native = loadBcrypt(assert.ifError)
const portable = loadBcrypt(
  (error) => reasons.push(String(error)),
  () => assert.fail('no binary for this platform'),
)
after(() => portable.close())

test('without the native package, the reason is reported', () => {
  assert.match(reasons.join(), /no binary for this platform/)
})

test('each implementation gives the same verdicts on the hashes of the other', async () => {
  const passwords = ['', 'a', 'a\0b', 'a\0c', 'pässwörd', '🔑', 'x'.repeat(71), 'x'.repeat(72), 'ä'.repeat(36)]
  for (const hasher of [native, portable]) {
    for (const password of passwords) {
      const hash = String(await hasher.run({ kind: 'hash', password, cost: 4 }))
      assert.match(hash, /^\$2b\$04\$.{53}$/)
      for (const attempt of passwords) {
        const job = { kind: 'matches', password: attempt, hash } as const
        const expected = attempt === password
        assert.deepEqual([await native.run(job), await portable.run(job)], [expected, expected], JSON.stringify(job))
      }
    }
  }
})

test('both ignore what follows the first 72 bytes of an attempt, as etcd does', async () => {
  const hash = String(await native.run({ kind: 'hash', password: 'x'.repeat(72), cost: 4 }))
  for (const bcrypt of [native, portable])
    assert.equal(await bcrypt.run({ kind: 'matches', password: 'x'.repeat(300), hash }), true)
})

test('both accept the version prefixes of other tools', async () => {
  const hash = String(await native.run({ kind: 'hash', password: 'pässwörd', cost: 4 }))
  for (const bcrypt of [native, portable]) {
    for (const version of ['2a', '2y'])
      assert.equal(await bcrypt.run({ kind: 'matches', password: 'pässwörd', hash: hash.replace('2b', version) }), true)
  }
})

test('close interrupts jobs with a high cost, which the thread pool would finish before the process can exit', async () => {
  const bcrypt = loadBcrypt(assert.ifError, () => ({ hash: async () => 'native', verify: async () => true }))
  assert.equal(await bcrypt.run({ kind: 'hash', password: 'a', cost: 10 }), 'native')
  assert.equal(await bcrypt.run({ kind: 'matches', password: 'a', hash: `$2a$10$${'.'.repeat(53)}` }), true)
  const jobs = [
    bcrypt.run({ kind: 'hash', password: 'a', cost: 30 }),
    bcrypt.run({ kind: 'matches', password: 'a', hash: `$2a$30$${'.'.repeat(53)}` }),
  ]
  await Promise.all([...jobs.map((job) => assert.rejects(job, { reason: 'Stopped' })), bcrypt.close()])
})
