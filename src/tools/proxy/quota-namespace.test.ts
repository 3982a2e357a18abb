import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QuotaListResponse, QuotasService } from '../../generated/keelson/quota.ts'
import { Namespace } from './namespace.ts'

test('a namespace hides its prefix from quotas, and keeps its own quota out of reach', () => {
  const rewrites = new Namespace('ns/').rewrites()
  const { quotaSet, quotaList, quotaRemove } = QuotasService.methods
  const send = ({ path }: { path: string }, prefix: string) => rewrites.get(path)?.request?.({ prefix } as never)
  for (const method of [quotaSet, quotaRemove]) {
    assert.deepEqual(send(method, 'a/'), { prefix: 'ns/a/' })
    assert.deepEqual(send(method, ''), { prefix: '' })
  }
  assert.deepEqual(send(quotaList, ''), { prefix: 'ns/' })
  const listed = (prefix: string) => QuotaListResponse.create({ quotas: [{ prefix }] })
  assert.deepEqual(rewrites.get(quotaList.path)?.response?.(listed('ns/a/') as never), listed('a/'))
})
