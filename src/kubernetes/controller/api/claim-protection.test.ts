import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findMissingProtection } from './claim-protection.ts'

const sync = 'argocd.argoproj.io/sync-options'
const compare = 'argocd.argoproj.io/compare-options'

test("a claim gets Argo CD's options once, and keeps those that the user has set", () => {
  const added = findMissingProtection({}) ?? {}
  assert.deepEqual(added, { [sync]: 'Prune=false,Delete=false', [compare]: 'IgnoreExtraneous' })
  assert.equal(findMissingProtection(added), undefined)
  assert.deepEqual(findMissingProtection({ ...added, [sync]: 'Prune=confirm, Validate=false' }), {
    [sync]: 'Prune=confirm,Validate=false,Delete=false',
  })
})
