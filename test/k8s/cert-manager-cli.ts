/** `npm run tools -- cert-manager`: builds cert-manager's controllers and webhook, and copies its CRDs. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { goBuild, installOnce } from '../support/install.ts'
import { certManagerFiles } from './cert-manager.ts'

const { module, directory, program, definitions } = certManagerFiles

function build(): boolean {
  if (!goBuild(module, program, '.')) return false
  const list = ['list', '-m', '-f={{.Dir}}', 'github.com/cert-manager/cert-manager']
  const source = execFileSync('go', list, { cwd: module, encoding: 'utf8' }).trim()
  mkdirSync(definitions)
  const crds = join(source, 'deploy/crds')
  for (const name of readdirSync(crds)) copyFileSync(join(crds, name), join(definitions, name))
  return true
}

if (!installOnce(directory, build)) {
  console.error('cannot build cert-manager: it needs Go on the PATH')
  process.exitCode = 1
}
