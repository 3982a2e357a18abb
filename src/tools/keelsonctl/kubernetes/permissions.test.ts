import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeMissingPermission } from './permissions.ts'

test('a missing permission is named with its alternative and its purpose', () => {
  assert.equal(
    describeMissingPermission({ verb: 'list', resource: 'pods', otherwise: 'pass --pod' }, 'stores'),
    'You need the permission to list pods in namespace stores, or pass --pod. The plugin uses it to find the pods of the release.',
  )
})

test('a permission for one object names that object', () => {
  assert.match(
    describeMissingPermission({ verb: 'patch', resource: 'configmaps', name: 'k-membership' }, 'stores'),
    /^You need the permission to patch configmaps\/k-membership in namespace stores\. .*`restore`\.$/,
  )
})
