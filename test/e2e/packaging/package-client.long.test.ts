/** Packs `keelson-client` as a release does, and installs the tarball into an empty project. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import * as source from '../../../src/client/index.ts'
import { readFirstSnippet } from '../../support/client-guide.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { emptyProject, machineWithoutCompiler, projectRoot } from '../../support/installation.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { checkTypes, lintPackage } from '../../support/package-checks.ts'

const bothLoaders = `
const required = require('keelson-client')
import('keelson-client').then((imported) => {
  console.log(Object.keys(imported).filter((name) => imported[name] === required[name]).join())
})`

const typedProgram = `
import { Client } from 'keelson-client'

export async function main(): Promise<number> {
  await using client = new Client({ endpoints: 'localhost:2379' })
  // @ts-expect-error A number is not a value.
  await client.put('port', 80)
  return client.namespace('app/').lock('job', ({ fencingToken }) => fencingToken)
}`

test('the client package installs into an empty project', async (t) => {
  const machine = await machineWithoutCompiler(t)
  const { home, run } = machine
  const packed = (await run(projectRoot, 'node', 'scripts/release/pack-client.ts', home)).trim()
  const project = await emptyProject(machine)
  await run(project, 'npm', 'install', packed)

  const runFirstExample = async (endpoint: string): Promise<void> => {
    const { code, output } = readFirstSnippet(endpoint)
    await writeFile(join(project, 'example.mjs'), code)
    assert.equal(await run(project, 'node', 'example.mjs'), output)
  }

  await t.test('it depends only on grpc-js and has no scripts', async () => {
    const manifest = JSON.parse(await readFile(join(project, 'node_modules/keelson-client/package.json'), 'utf8'))
    assert.deepEqual(Object.keys(manifest.dependencies), ['@grpc/grpc-js'])
    assert.equal(manifest.scripts, undefined)
  })

  await t.test('its guide and its reference link to each other, and to no other file', async () => {
    const listLinked = async (name: string): Promise<Set<string>> => {
      const page = await readFile(join(project, 'node_modules/keelson-client', name), 'utf8')
      return new Set(page.match(/(?<=\]\()[\w./-]+(?=[#)])/g))
    }
    assert.deepEqual(await listLinked('README.md'), new Set(['API.md']))
    assert.deepEqual(await listLinked('API.md'), new Set(['README.md']))
  })

  await t.test('import and require return the same exports as keelson/client', async () => {
    await writeFile(join(project, 'both.cjs'), bothLoaders)
    assert.equal(await run(project, 'node', 'both.cjs'), `${Object.keys(source).join()}\n`)
  })

  await t.test('the first example runs against Keelson', async () => {
    await using server = await KeelsonProcess.start({ dataDir: join(home, 'data') })
    await runFirstExample(server.endpoint)
  })

  await t.test('the first example runs against etcd', { skip: etcdMissing() ?? false }, async () => {
    await using etcd = await EtcdProcess.start(home)
    await runFirstExample(etcd.endpoint)
  })

  await t.test('its types compile in ES modules and in CommonJS', () => checkTypes(machine, project, typedProgram))

  await t.test('it passes publint and are-the-types-wrong', () => lintPackage(machine, packed))
})
