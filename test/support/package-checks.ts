/** Checks of a packed npm package, as its users' tools see it. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Machine, projectRoot } from './installation.ts'

/** Installed by the tests instead of as development dependencies, because nothing else uses them. */
const packageLinters = ['publint@0.3.25', '@arethetypeswrong/cli@0.18.5']

/** Fails unless the tarball passes publint and are-the-types-wrong. */
export async function lintPackage({ home, run }: Machine, tarball: string): Promise<void> {
  const linters = join(home, 'linters')
  await mkdir(linters)
  await writeFile(join(linters, 'package.json'), '{}')
  await run(linters, 'npm', 'install', '--ignore-scripts', ...packageLinters)
  await run(linters, 'node_modules/.bin/publint', 'run', '--strict', tarball)
  await run(linters, 'node_modules/.bin/attw', '--no-definitely-typed', tarball)
}

/** Fails unless the program type-checks in the project, both as an ES module and as CommonJS. */
export async function checkTypes({ run }: Machine, project: string, program: string): Promise<void> {
  const files = ['typed.mts', 'typed.cts']
  for (const file of files) await writeFile(join(project, file), program)
  for (const module of ['node16', 'nodenext']) {
    const options = ['--noEmit', '--strict', '--module', module, '--target', 'es2022']
    await run(project, 'node', join(projectRoot, 'node_modules/typescript/bin/tsc'), ...options, ...files)
  }
}
