/** Installing from a git URL without a compiler. npm builds the package in a temporary clone. */
import { join } from 'node:path'
import { test } from 'node:test'
import {
  assertProgramsWork,
  commitClone,
  emptyProject,
  machineWithoutCompiler,
  noPrebuiltRocksDb,
} from '../../support/installation.ts'

test('a git URL installs as a dependency without a compiler', { skip: noPrebuiltRocksDb }, async (t) => {
  const machine = await machineWithoutCompiler(t)
  const project = await emptyProject(machine)
  await machine.run(project, 'npm', 'install', await commitClone(machine))
  await assertProgramsWork(machine, join(project, 'node_modules/.bin'))
})
