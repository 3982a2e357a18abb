/** The Node.js release that the package and the manual promise is the one that CI tests. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { mainRelease } from '../support/node-releases.mjs'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

test('engines names the tested release', () => {
  const { engines } = JSON.parse(read('package.json')) as { engines: { node: string } }
  assert.equal(engines.node, `^${mainRelease.node}`)
})

test('the README and the status page name the tested release', () => {
  assert.ok(read('README.md').includes(`[Node.js ${Number.parseInt(mainRelease.node, 10)}]`))
  assert.ok(read('docs/status.md').includes(`Node.js ${mainRelease.node} with npm ${mainRelease.npm}`))
})

test('the image uses the tested release line', () => {
  assert.ok(read('deploy/Dockerfile').includes(`\nARG NODE=${Number.parseInt(mainRelease.node, 10)}\n`))
})
