/** A global installation from a git URL relies on a workaround in scripts/prepare-package.mjs, so each release of npm runs this file. */
import { test } from 'node:test'
import {
  assertProgramsWork,
  commitClone,
  machineWithoutCompiler,
  noPrebuiltRocksDb,
} from '../../support/installation.ts'

test('a git URL installs globally without a compiler', { skip: noPrebuiltRocksDb }, async (t) => {
  const machine = await machineWithoutCompiler(t)
  await machine.run(machine.home, 'npm', 'install', '--global', await commitClone(machine))
  await assertProgramsWork(machine, machine.globalBin)
})
