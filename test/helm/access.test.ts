/** The chart's declaration of users, as the controller reads it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { readReleaseAccess } from '../../src/kubernetes/controller/access/release-access.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { at, parseManifests, noHelm as skip, template } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const file = join(testDirectory({ after }), 'values.json')

async function render(users: object) {
  writeFileSync(file, JSON.stringify({ auth: { enabled: true, users } }))
  return parseManifests(await template(file))
}

function tenants(count: number, prefix = '/利用者/'): object {
  const user = { permissions: [{ prefix, access: 'readwrite' }] }
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`tenant-${index}`, user]))
}

test('a thousand users reach the controller in objects that kubectl can apply', { skip }, async () => {
  const manifests = await render({ ...tenants(1000), gone: { absent: true, certificate: true } })
  for (const each of manifests) assert.ok(JSON.stringify(each).length < 200 * 1024, each.metadata.name)
  const find = (kind: string, name: string) =>
    manifests.find((each) => each.kind === kind && each.metadata.name === name)
  const annotation = at<string>(find('StatefulSet', 'keelson'), 'metadata', 'annotations', 'keelson/access')
  const { declaration, secrets } = await readReleaseAccess(annotation, {
    readDeclarationPart: async (name) => {
      assert.ok(JSON.stringify(find('Role', 'keelson-controller')).includes(name))
      return Buffer.from(at<string>(find('ConfigMap', name), 'binaryData', 'part'), 'base64')
    },
  })
  assert.deepEqual([declaration.users.size, secrets.size, [...declaration.absentUsers]], [1001, 1001, ['gone']])
})

test('the chart rejects a declaration above its limits, and an absent root', {
  skip: skip || fullFormOnly,
}, async () => {
  await assert.rejects(render(tenants(2001)), /auth.users has 2001 users, and the limit is 2000/)
  await assert.rejects(render(tenants(60, 'x'.repeat(10_000))), /auth.users, .* the limit is 512 KiB/)
  await assert.rejects(render({ root: { absent: true } }), /root is never deleted/)
})
