/** Checks the image and the three-container setup, as far as possible without a container engine. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { runtimeEnvironment } from '../../src/server/app/runtime-environment.ts'
import { parseCommandLine } from '../../src/server/config/command-line.ts'
import type { Config } from '../../src/server/config/config.ts'
import { checkInitialCluster } from '../../src/server/config/initial-cluster.ts'
import { installations } from '../support/external-programs.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const composeFile = join(root, 'deploy/compose.yaml')

interface Service {
  readonly hostname: string
  readonly command: readonly string[]
  readonly ports: readonly string[]
  readonly volumes: readonly string[]
  readonly image: string
  readonly pull_policy: string
  readonly build?: { readonly context: string; readonly dockerfile: string }
}

/** Parses the arguments as the server does, and asserts that they are valid. */
function configOf(words: readonly string[]): Config {
  const commandLine = parseCommandLine(words, {}, assert.fail)
  assert.ok(commandLine.kind === 'run', commandLine.kind === 'exit' ? JSON.stringify(commandLine) : '')
  assert.equal(checkInitialCluster(commandLine.config), undefined)
  return commandLine.config
}

/** Asserts that all members list the same cluster, are part of it, and share no address or directory. */
function assertOneCluster(configs: readonly Config[]): void {
  const lists = configs.map(({ initialCluster }) => JSON.stringify(initialCluster))
  assert.equal(new Set(lists).size, 1, lists.join('\n'))
  assert.deepEqual(
    configs.map(({ name }) => name),
    configs[0]?.initialCluster.map(({ name }) => name),
  )
  const advertised = configs.flatMap(({ advertiseClientUrls, advertisePeerUrls }) =>
    [...advertiseClientUrls, ...advertisePeerUrls].map(({ text }) => text),
  )
  assert.equal(new Set(advertised).size, advertised.length)
}

test('compose.yaml defines one cluster of three members, addressed by name, each with its own data', () => {
  const { services, volumes } = parse(readFileSync(composeFile, 'utf8'), { merge: true }) as {
    services: Record<string, Service>
    volumes: Record<string, unknown>
  }
  assert.equal(Object.keys(services).length, 3)
  const configs = Object.entries(services).map(([name, service]) => {
    const config = configOf(service.command)
    assert.equal(service.hostname, name)
    assert.equal(config.name, name)
    for (const { host } of [...config.advertiseClientUrls, ...config.advertisePeerUrls]) assert.equal(host, name)
    for (const { host } of [...config.listenClientUrls, ...config.listenPeerUrls]) assert.equal(host, '0.0.0.0')
    const [volume = '', folder] = service.volumes[0]?.split(':') ?? []
    assert.ok(volume in volumes)
    assert.equal(config.dataDir, folder)
    assert.match(String(service.ports[0]), new RegExp(`^127\\.0\\.0\\.1:\\d+:${config.listenClientUrls[0]?.port}$`))
    assert.deepEqual([service.image, service.pull_policy], ['keelson', 'never'])
    return config
  })
  assertOneCluster(configs)
  const builds = Object.values(services).flatMap(({ build }) => build ?? [])
  assert.equal(builds.length, 1, 'concurrent builds of one tag collide')
  for (const { context, dockerfile } of builds) assert.ok(existsSync(join(root, 'deploy', context, dockerfile)))
  const published = Object.values(services).flatMap(({ ports }) => ports)
  assert.equal(new Set(published).size, published.length)
})

test('Docker Compose accepts compose.yaml', installations.compose.testOptions, () => {
  const program = installations.compose.program('docker-compose')
  const { status, stderr } = spawnSync(program, ['-f', composeFile, 'config', '--quiet'], { encoding: 'utf8' })
  assert.equal(status, 0, stderr)
})

test('the Procfile defines one local cluster of three members', () => {
  const lines = readFileSync(join(root, 'Procfile'), 'utf8').split('\n')
  const commands = lines.flatMap((line) => /^(\w+): node dist\/cli\/keelson\.js (.+)$/.exec(line)?.slice(1, 3) ?? [])
  assert.equal(commands.length, 6)
  assertOneCluster([1, 3, 5].map((at) => configOf((commands[at] ?? '').split(' '))))
})

test('Dockerfile: every copied path exists and is not excluded by .dockerignore', () => {
  const ignored = readFileSync(join(root, '.dockerignore'), 'utf8').split('\n')
  const copies = readFileSync(join(root, 'deploy/Dockerfile'), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('COPY ') && !line.includes('--from='))
  assert.ok(copies.length > 0)
  for (const copy of copies) {
    for (const source of copy.split(' ').slice(1, -1)) {
      assert.ok(existsSync(join(root, source)), `${copy}: ${source} is not there`)
      assert.ok(
        ignored.some((line) => `!${source}/`.startsWith(`${line}/`)),
        `.dockerignore keeps ${source} out`,
      )
    }
  }
})

test("Dockerfile: uses an unprivileged user and the server's environment, and links the programs of package.json", () => {
  const text = readFileSync(join(root, 'deploy/Dockerfile'), 'utf8')
  const final = text.slice(text.lastIndexOf('\nFROM '))
  const { bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { bin: Record<string, string> }
  for (const [name, path] of Object.entries(bin)) {
    assert.ok(final.includes(`ln -s /opt/keelson/${path} /opt/keelson/bin/${name}`), name)
  }
  assert.match(final, /ln -s keelson \/opt\/keelson\/bin\/etcd /)
  assert.match(final, /ln -s keelsonctl \/opt\/keelson\/bin\/etcdctl /)
  assert.match(final, /\nCOPY deploy\/etcdutl \/usr\/local\/bin\/\n/)
  const unit = readFileSync(join(root, 'docs/guides/install.md'), 'utf8')
  for (const [name, value] of Object.entries(runtimeEnvironment)) {
    assert.ok(final.includes(`${name}=${value}`), `the image sets ${name}=${value}`)
    assert.ok(unit.includes(`Environment=${name}=${value}\n`), `the unit file sets ${name}=${value}`)
  }
  assert.match(final, /\nUSER [1-9]\d*\n/, 'a number: a kubelet refuses a name where runAsNonRoot is set')
  assert.match(final, /\nHEALTHCHECK .*CMD \["node", "\/opt\/keelson\/dist\/cli\/health-check\.js"\]\n/)
  assert.match(final, /\nENTRYPOINT \["keelson"\]\n/)
})
