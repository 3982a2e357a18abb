/** The npm commands that the README and the tutorial run in a clone. They behave differently with each release of npm. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { assertProgramsWork, machineWithoutCompiler, noPrebuiltRocksDb } from '../../support/installation.ts'

test('a clone installs without a compiler', { skip: noPrebuiltRocksDb }, async (t) => {
  const machine = await machineWithoutCompiler(t)
  const { clone, run } = machine

  await t.test('with npm ci', async () => {
    await run(clone, 'npm', 'ci')
    await assertProgramsWork(machine, join(clone, 'dist/cli'), '.js')
  })

  await t.test('with npm start, which does not install again', async () => {
    const marker = join(clone, 'node_modules/.marker')
    await writeFile(marker, '')
    assert.match(await run(clone, 'npm', 'start', '--', '--version'), /^etcd Version: /m)
    assert.ok(existsSync(marker), 'npm ci was not repeated')
  })

  await t.test('with npm install, which leaves the locked versions as they are', async () => {
    const lockedVersions = async (): Promise<string[]> => {
      const lock = await readFile(join(clone, 'package-lock.json'), 'utf8')
      const { packages } = JSON.parse(lock) as { packages: Record<string, { version?: string }> }
      return Object.entries(packages).map(([path, { version }]) => `${path}@${version}`)
    }
    const before = await lockedVersions()
    // npm runs the install script of `rocksdb` only when it unpacks the package.
    for (const name of ['rocksdb', 'node-gyp-build', '.bin/node-gyp-build'])
      await rm(join(clone, 'node_modules', name), { recursive: true })
    await run(clone, 'npm', 'install')
    assert.deepEqual(await lockedVersions(), before)
  })
})
