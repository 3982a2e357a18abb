import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { test } from 'node:test'
import { eventually } from '../support/eventually.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'

const skip = process.platform !== 'linux' ? 'only Linux has a priority per thread' : false

test("RocksDB's merges have a lower CPU priority, but its flushes and requests do not", { skip }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const tasks = `/proc/${server.pid}/task`
  const priorityOf = (prefix: string): number => {
    const id = readdirSync(tasks).find((id) => readFileSync(`${tasks}/${id}/comm`, 'utf8').startsWith(prefix))
    return getPriority(Number(id ?? assert.fail(`no thread is named ${prefix}`)))
  }
  await eventually('the priority is lowered', () => priorityOf('rocksdb:low') >= 10 || undefined, 30_000)
  assert.deepEqual([priorityOf('rocksdb:high'), getPriority(server.pid)], [getPriority(), getPriority()])
})
