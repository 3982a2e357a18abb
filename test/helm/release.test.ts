/** `npm run release` on a small repository with the real chart, git, Helm and npm. Scripts stand in for Docker and the client's packer. */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type ReleaseOptions, release } from '../../scripts/release/release.ts'
import * as chart from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const skip = chart.noHelm
const files = {
  'package.json':
    '{ "name": "keelson", "version": "1.2.3", "files": ["built"], "scripts": { "build": "cp source built" } }',
  'package-lock.json': '{ "lockfileVersion": 3, "packages": {} }',
  'helm/keelson/Chart.yaml': 'apiVersion: v2\nname: keelson\nversion: 1.2.3\nappVersion: 1.2.3\n',
  'CHANGELOG.md': '# Changelog\r\n## 1.2.30\r\n- later\r\n## 1.2.3 (May)\r\n- this\r\n\r\n## 1.2.2\r\n- earlier\r\n',
  builder: `#!/bin/sh\nif [ "$1" = save ]; then echo "$3" > "\${2#--output=}"; fi\n`,
  source: 'as tagged',
  'scripts/release/pack-client.mjs': `import { cpSync } from 'node:fs'\ncpSync('built', process.argv[2] + '/keelson-client-1.2.3.tgz')`,
}

function tagged(t: TestContext): ReleaseOptions {
  const repository = testDirectory(t)
  cpSync(chart.chartFolder, join(repository, 'helm/keelson'), { recursive: true })
  mkdirSync(join(repository, 'scripts/release'), { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(repository, name), text, { mode: 0o755 })
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -qm first'
  execFileSync('sh', ['-c', `git init -q && git add . && ${commit} && git tag v1.2.3 && git tag v2.0.0`], {
    cwd: repository,
    env: { PATH: process.env['PATH'] },
  })
  return {
    repository,
    tag: 'v1.2.3',
    out: join(repository, 'out/release'),
    registry: 'registry.example/team',
    helm: chart.helmProgram() ?? '',
    builder: join(repository, 'builder'),
    tell: () => {},
  }
}

test('a release contains the tagged sources, and its chart refers to its image', { skip }, async (t) => {
  const options = tagged(t)
  writeFileSync(join(options.repository, 'source'), 'changed since')
  release(options)
  const there = (line: string): string => execFileSync('sh', ['-c', line], { cwd: options.out, encoding: 'utf8' })
  assert.equal(there('sha256sum -c SHA256SUMS').match(/: OK$/gm)?.length, 7)
  assert.equal(there('tar -xOzf keelson-1.2.3.tgz package/built'), 'as tagged')
  assert.equal(there('cat NOTES.md'), '## 1.2.3 (May)\n- this\n')
  const image = 'registry.example/team/keelson:1.2.3\n'
  const publisher = readFileSync(join(options.out, 'publish.sh'), 'utf8')
  for (const arch of ['amd64', 'arm64']) {
    const name = `${image.trim()}-${arch}`
    assert.equal(there(`cat keelson-image-1.2.3-${arch}.tar`), `${name}\n`)
    assert.match(publisher, new RegExp(`push ${name}\n[^]*manifest create .* ${name}`))
  }
  assert.match(publisher, /npm publish \.\/keelson-client-1\.2\.3\.tgz --tag=latest/)
  assert.ok(publisher.includes(`manifest push ${image}`))
  assert.ok((await chart.helm('template', join(options.out, 'keelson-chart-1.2.3.tgz'))).includes(`image: ${image}`))
  assert.throws(() => release(options), /already exists/)
})

test('a failed release reports why and leaves no files', { skip }, (t) => {
  const options = tagged(t)
  const rows = [
    [{ tag: 'main' }, /"main" is not a version/],
    [{ tag: 'v3.0.0' }, /there is no tag v3\.0\.0/],
    [{ tag: 'v2.0.0' }, /version in package\.json is 1\.2\.3 at v2\.0\.0/],
    [{ registry: 'https://registry.example' }, /--registry is "https:/],
    [{ builder: 'false' }, /false build .* failed/],
  ] as const
  for (const [change, why] of rows) assert.throws(() => release({ ...options, ...change }), why)
  assert.deepEqual(readdirSync(join(options.repository, 'out')), [])
})
