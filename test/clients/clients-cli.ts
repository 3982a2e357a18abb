/**
 * `npm run tools -- clients`: builds the Python, Rust and Go clients for `clients.test.ts`. A failed build does not stop the others,
 * but sets exit code 1.
 */
import { existsSync } from 'node:fs'
import { createVirtualEnvironment, goBuild, installOnce, step } from '../support/install.ts'
import {
  etcdBenchmark,
  goDirectory,
  goLoad,
  goModule,
  pythonDirectory,
  pythonRequirements,
  rustDirectory,
  rustLoad,
  rustPackage,
} from './prepared.ts'

function reportFailure(client: string, prerequisite: string): void {
  console.error(`cannot build the ${client} client: it needs ${prerequisite}`)
  process.exitCode = 1
}

if (!installOnce(pythonDirectory, () => createVirtualEnvironment(pythonDirectory, pythonRequirements))) {
  reportFailure('Python', 'Python 3.15 or later with venv')
}

const cargoOptions = { cwd: rustPackage, env: { ...process.env, CARGO_TARGET_DIR: rustDirectory } }
if (existsSync(rustLoad)) console.log(`${rustDirectory} is already installed`)
else if (!step('cargo', ['build', '--locked', '--quiet'], cargoOptions)) {
  reportFailure('Rust', 'Rust 1.100 or later and protoc (Debian: protobuf-compiler and libprotobuf-dev)')
}

if (existsSync(etcdBenchmark)) console.log(`${goDirectory} is already installed`)
else if (!goBuild(goModule, goLoad, '.') || !goBuild(goModule, etcdBenchmark, 'go.etcd.io/etcd/v3/tools/benchmark')) {
  reportFailure('Go', 'Go 1.27 or later on the PATH')
}
