import assert from 'node:assert/strict'
import { test } from 'node:test'
import { maskIds } from './mask-ids.ts'

test('an ID is masked alike with and without leading zeros or padding', () => {
  for (let digits = 11; digits <= 16; digits++) {
    const id = '8f9cbc750ac2d4e6'.slice(0, digits)
    for (const printed of [id, id.padStart(16), id.padStart(16, '0')]) {
      assert.equal(
        maskIds(`Member ${printed} removed from cluster ${printed}\n`),
        'Member <id> removed from cluster <id>\n',
      )
    }
    assert.equal(maskIds(`${id}, started`), '<id>, started')
  }
})

test('hashes, revisions and decimal IDs are not masked', () => {
  const text = '4294967295,  1000000003, "cluster_id":14841639068965178418'
  assert.equal(maskIds(text), text)
})
