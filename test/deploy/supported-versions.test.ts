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

function runOn(version: string, program: string): { readonly status: number | null; readonly stderr: string } {
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' })`
  const args = ['--import', `data:text/javascript,${pretend}`, pathOf(program), '--help']
  return spawnSync(process.execPath, args, { encoding: 'utf8' })
}

const programs = Object.values((JSON.parse(read('package.json')) as { bin: Record<string, string> }).bin)

for (const program of ['scripts/setup.mjs', ...programs]) {
  test(`${program} rejects a release that hides headers, and names the tested one`, () => {
    const { status, stderr } = runOn('26.5.0', program)
    assert.equal(status, 1)
    assert.ok(stderr.includes('needs Node.js 26.5.1') && stderr.includes(`install Node.js ${mainRelease.node}`), stderr)
  })
}

test('a program runs on a release before the tested one, with a warning', () => {
  const { status, stderr } = runOn('26.5.1', 'dist/cli/keelsonctl.js')
  assert.equal(status, 0)
  assert.ok(stderr.startsWith(`Warning: keelsonctl is tested with Node.js ${mainRelease.node}`), stderr)
})

test('the setup rejects an older release line before it loads TypeScript', () => {
  assert.match(runOn('24.9.0', 'scripts/setup.mjs').stderr, /^keelson needs Node.js 26\b/)
})
