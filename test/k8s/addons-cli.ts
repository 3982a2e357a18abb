/** `npm run tools -- kubernetes-addons`: builds the Prometheus Operator, Prometheus and a NetworkPolicy controller. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { goBuild, installOnce } from '../support/install.ts'
import { addonsDirectory, addonsModule, operatorManifests } from './addons.ts'

const operator = 'github.com/prometheus-operator/prometheus-operator'
const programs = [
  { module: addonsModule, name: './network-policy' },
  { module: addonsModule, name: `${operator}/cmd/operator` },
  { module: addonsModule, name: `${operator}/cmd/prometheus-config-reloader` },
  { module: join(addonsModule, 'prometheus'), name: 'github.com/prometheus/prometheus/cmd/prometheus' },
]
/** Prometheus's other service discoveries need the clouds' SDKs, which are large. */
const tags = ['remove_all_sd', 'enable_kubernetes_sd']

function copyOperatorManifests(): void {
  const module = execFileSync('go', ['list', '-m', '-f={{.Dir}}', operator], { cwd: addonsModule, encoding: 'utf8' })
  mkdirSync(operatorManifests)
  for (const folder of ['prometheus-operator-crd', 'rbac/prometheus-operator', 'rbac/prometheus']) {
    const source = join(module.trim(), 'example', folder)
    for (const name of readdirSync(source)) copyFileSync(join(source, name), join(operatorManifests, name))
  }
}

function build(): boolean {
  if (!programs.every(({ module, name }) => goBuild(module, join(addonsDirectory, 'bin/'), name, tags))) return false
  copyOperatorManifests()
  return true
}

if (!installOnce(addonsDirectory, build)) {
  console.error(
    'cannot build the Prometheus Operator, Prometheus and kube-router: check that Go is on the PATH, and see the errors above',
  )
  process.exitCode = 1
}
