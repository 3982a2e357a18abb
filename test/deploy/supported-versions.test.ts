/** The Node.js release that the package and the manual promise is the one that CI tests. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { mainRelease } from '../support/node-releases.mjs'

const pathOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const read = (path: string): string => readFileSync(pathOf(path), 'utf8')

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

for (const program of ['scripts/setup.mjs', 'dist/cli/keelson.js', 'dist/cli/keelsonctl.js']) {
  test(`${program} rejects the release line before the tested one, and names the tested one`, () => {
    const major = Number.parseInt(mainRelease.node, 10)
    const pretend = `Object.defineProperty(process.versions, 'node', { value: '${major - 1}.9.0' })`
    const { status, stderr } = spawnSync(
      process.execPath,
      ['--import', `data:text/javascript,${pretend}`, pathOf(program), '--version'],
      { encoding: 'utf8' },
    )
    assert.equal(status, 1)
    assert.match(stderr, new RegExp(`needs Node.js ${major}\\b`))
  })
}
