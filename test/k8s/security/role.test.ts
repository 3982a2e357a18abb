/** The controller's Role must allow exactly the calls that it makes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { grantedPermissions, type Rule, requiredPermissions } from '../../support/kubernetes/permissions.ts'

const manifests = readFileSync(new URL('../keelson.yaml', import.meta.url), 'utf8')

test('the Role in the manifests grants exactly the permissions that the controller uses', () => {
  const role = parseAllDocuments(manifests)
    .map((document) => document.toJS() as { kind: string; rules: Rule[] })
    .find(({ kind }) => kind === 'Role')
  assert.ok(role !== undefined)
  assert.deepEqual(grantedPermissions(role.rules), requiredPermissions([]))
})
