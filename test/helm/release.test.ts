/** `npm run release` on a small repository with the real chart, git, Helm and npm. Scripts stand in for the slow steps. */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type ReleaseOptions, release } from '../../scripts/release/release.ts'
import { fullFormOnly } from '../support/full-form.ts'
import * as chart from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const skip = chart.noHelm
const files = {
  'package.json':
    '{ "name": "keelson", "version": "1.2.3", "files": ["built", "arm64.node"], "scripts": { "build": "cp source built" } }',
  'package-lock.json': '{ "lockfileVersion": 3, "packages": {} }',
  'helm/keelson/Chart.yaml': 'apiVersion: v2\nname: keelson\nversion: 1.2.3\nappVersion: 1.2.3\n',
  'CHANGELOG.md': '# Changelog\r\n## 1.2.30\r\n- later\r\n## 1.2.3 (May)\r\n- this\r\n\r\n## 1.2.2\r\n- earlier\r\n',
  builder: `#!/bin/sh -e\ntest -e arm64.node\nif [ "$1" = save ]; then echo "$3" > "\${2#--output=}"; fi\n`,
  'deploy/rocksdb/cross-compile.mjs': `import { writeFileSync } from 'node:fs'\nwriteFileSync('arm64.node', 'module')`,
  source: 'as tagged',
  'scripts/release/pack-client.ts': `import { cpSync } from 'node:fs'\ncpSync('built', process.argv[2] + '/keelson-client-1.2.3.tgz')`,
}

function tagged(t: TestContext): ReleaseOptions {
  const repository = testDirectory(t)
  cpSync(chart.chartFolder, join(repository, 'helm/keelson'), { recursive: true })
  for (const path of ['scripts/release', 'deploy/rocksdb']) mkdirSync(join(repository, path), { recursive: true })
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

/** Runs `publish.sh` with programs that only print their command lines, and returns those lines. */
function publishedCommands(t: TestContext, out: string, builder: string): string[] {
  const bin = testDirectory(t)
  for (const name of [builder, 'helm', 'npm'])
    writeFileSync(join(bin, name), `#!/bin/sh\necho ${name} "$@"\n`, { mode: 0o755 })
  const env = { PATH: `${bin}:${process.env['PATH']}`, BUILDER: builder }
  const lines = execFileSync(join(out, 'publish.sh'), { env, encoding: 'utf8' }).trimEnd().split('\n')
  return lines.filter((line) => !line.endsWith(': OK'))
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
  assert.equal(there('tar -xOzf keelson-1.2.3.tgz package/arm64.node'), 'module')
  const list = image.trim()
  for (const arch of ['amd64', 'arm64']) assert.equal(there(`cat keelson-image-1.2.3-${arch}.tar`), `${list}-${arch}\n`)
  const sources = `${list}-amd64 ${list}-arm64`
  const listCommands = {
    docker: [`docker buildx imagetools create --tag ${list} ${sources}`],
    podman: [`podman manifest create --amend ${list} ${sources}`, `podman manifest push ${list}`],
  }
  for (const [builder, commands] of Object.entries(listCommands)) {
    assert.deepEqual(publishedCommands(t, options.out, builder), [
      ...['amd64', 'arm64'].flatMap((arch) => [
        `${builder} load --input=keelson-image-1.2.3-${arch}.tar`,
        `${builder} push ${list}-${arch}`,
      ]),
      ...commands,
      'helm push keelson-chart-1.2.3.tgz oci://registry.example/team/charts',
      'npm publish ./keelson-1.2.3.tgz --tag=latest',
      'npm publish ./keelson-client-1.2.3.tgz --tag=latest',
    ])
  }
  assert.ok((await chart.helm('template', join(options.out, 'keelson-chart-1.2.3.tgz'))).includes(`image: ${image}`))
  assert.throws(() => release(options), /already exists/)
})

test('a failed release reports why and leaves no files', { skip: fullFormOnly || skip }, (t) => {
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
