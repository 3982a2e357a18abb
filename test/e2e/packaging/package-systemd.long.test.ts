/** The installation commands of the systemd guide, taken from the page. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  assertProgramsWork,
  machineWithoutCompiler,
  noPrebuiltRocksDb,
  projectRoot,
} from '../../support/installation.ts'

test('the commands of the systemd guide install without a compiler', { skip: noPrebuiltRocksDb }, async (t) => {
  const page = await readFile(join(projectRoot, 'docs/guides/install.md'), 'utf8')
  const [, block = ''] = /^## .*systemd\n[\s\S]*?```sh\n([\s\S]*?)```/m.exec(page) ?? []
  // The other lines clone into /opt and create a user.
  const commands = block.split('\n').filter((line) => /^(npm|node) /.test(line))
  assert.ok(commands.length > 0)

  const machine = await machineWithoutCompiler(t)
  for (const command of commands) await machine.run(machine.clone, 'sh', '-c', command)
  await assertProgramsWork(machine, join(machine.clone, 'dist/cli'), '.js')
})
