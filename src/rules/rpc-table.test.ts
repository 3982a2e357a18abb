import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { compiledUrl } from '../../test/support/compiled.ts'
import type { ServiceDefinition } from '../generated/runtime/service.ts'
import { rpcTable } from './rpc-table.ts'

// The compiler checks the methods of the services that the table names, but cannot notice a new service.
test('every generated method has a row that suits its type', async () => {
  const directory = new URL('../generated/', import.meta.url)
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'))
  const modules: object[] = await Promise.all(files.map((file) => import(compiledUrl(new URL(file, directory)))))
  const methods = modules
    .flatMap((module) => Object.entries(module))
    .flatMap(([name, value]) => (name.endsWith('Service') ? Object.values((value as ServiceDefinition).methods) : []))
  const listed = [...rpcTable.keys()].filter((path) => !path.includes('.v1alpha.'))
  assert.deepEqual(listed.sort(), methods.map(({ path }) => path).sort())
  for (const { path, responseStream } of methods) {
    const row = rpcTable.get(path)
    assert.equal(responseStream ? row?.underOverload : row?.isFinite, undefined, path)
  }
})
