/** `keelson/client` and `keelson/testing` as libraries, packed from this checkout's build. */
import assert from 'node:assert/strict'
import { cp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { emptyProject, machineWithoutCompiler, projectRoot } from '../../support/installation.ts'
import { checkTypes, lintPackage } from '../../support/package-checks.ts'

/** Installed by the test instead of as a development dependency, because only one example uses it. */
const jest = 'jest@30.2.0'

const bothLoaders = `
Promise.all([import('keelson/client'), import('keelson/testing')]).then(([{ Client }, { TestServer }]) => {
  console.log(Client === require('keelson/client').Client, TestServer === require('keelson/testing').TestServer)
})`

const sharedErrors = `
async function main() {
  const copies = ['keelson-client', 'keelson/client']
  const modules = [...copies.map((name) => require(name)), ...(await Promise.all(copies.map((name) => import(name))))]
  const server = await require('keelson/testing').TestServer.start()
  const error = await server.client({ requestTimeoutMs: 60000 }).put('key', '', { leaseId: 1n }).catch((error) => error)
  await server.stop()
  console.log(modules.map(({ RequestError, RpcError }) => error instanceof RequestError && !(error instanceof RpcError)).join())
}
main()`

const typedProgram = `
import { type Client, KvService, type Namespace } from 'keelson-client'
import { Client as BundledClient } from 'keelson/client'
import { TestServer } from 'keelson/testing'

export async function main(): Promise<number> {
  await using server = await TestServer.start()
  const bundled: BundledClient = server.client()
  const client: Client = server.client()
  const tenant: Namespace = bundled.namespace('tenant/')
  // @ts-expect-error A number is not a value.
  await tenant.put('port', 80)
  return (await client.call(KvService.methods.range, { key: 'port' })).count
}`

test('the libraries of the keelson package', async (t) => {
  const machine = await machineWithoutCompiler(t)
  const { home, clone, run } = machine
  // Without the scripts, npm packs the existing build. `package.test.ts` covers building in a fresh clone.
  await run(clone, 'npm', 'pkg', 'delete', 'scripts.prepare', 'bundleDependencies')
  await cp(join(projectRoot, 'dist'), join(clone, 'dist'), { recursive: true })
  const packed = join(home, (await run(clone, 'npm', 'pack', '--silent', '--pack-destination', home)).trim())
  const packedClient = (await run(projectRoot, 'node', 'scripts/release/pack-client.ts', home)).trim()
  const project = await emptyProject(machine)
  await run(project, 'npm', 'install', '--ignore-scripts', packed, packedClient, jest)

  await t.test('import and require return the same classes', async () => {
    await writeFile(join(project, 'both.cjs'), bothLoaders)
    assert.equal(await run(project, 'node', 'both.cjs'), 'true true\n')
  })

  await t.test("the errors of the test server's client are instances of both packages' classes", async () => {
    await writeFile(join(project, 'errors.cjs'), sharedErrors)
    assert.equal(await run(project, 'node', 'errors.cjs'), 'true,true,true,true\n')
  })

  await t.test("the example for Jest passes in Jest's default mode", async () => {
    await cp(join(projectRoot, 'examples/jest'), join(project, 'jest'), { recursive: true })
    await run(project, 'node_modules/.bin/jest', '--testTimeout=120000')
  })

  await t.test('the types compile, and server.client() is a Client of keelson-client', () =>
    checkTypes(machine, project, typedProgram),
  )

  await t.test('the package passes publint and are-the-types-wrong', () => lintPackage(machine, packed))
})
