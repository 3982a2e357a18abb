/** The Node.js releases that the package and the manual promise are the ones that CI tests. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { mainRelease, supportedReleases } from '../support/node-releases.mjs'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

test('engines names exactly the tested releases', () => {
  const { engines } = JSON.parse(read('package.json')) as { engines: { node: string } }
  assert.equal(engines.node, supportedReleases.map(({ node }) => `^${node}`).join(' || '))
})

test('the README names the tested release lines', () => {
  const main = Number.parseInt(mainRelease.node, 10)
  const others = supportedReleases.map(({ node }) => Number.parseInt(node, 10)).filter((line) => line !== main)
  assert.ok(read('README.md').includes(`Node.js ${main} ([or ${others.slice(0, -1).join(', ')} or ${others.at(-1)}]`))
})

test('the status page lists each tested release with its npm', () => {
  const rows = [...read('docs/status.md').matchAll(/^\| (\d+\.\d+\.\d+) \| (\d+\.\d+\.\d+) \|/gm)]
  assert.deepEqual(
    rows.map(([, node, npm]) => ({ node, npm })),
    [mainRelease, ...supportedReleases],
  )
})

test('the image uses the release line that runs the full suite', () => {
  assert.ok(read('deploy/Dockerfile').includes(`\nARG NODE=${Number.parseInt(mainRelease.node, 10)}\n`))
})
