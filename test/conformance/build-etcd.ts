/** Builds the programs of an etcd release from their Go modules into the cache, where the tests find them. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { goBuild, hasGo } from '../support/install.ts'

const packages = {
  etcd: 'go.etcd.io/etcd/server/v3',
  etcdctl: 'go.etcd.io/etcd/etcdctl/v3',
  etcdutl: 'go.etcd.io/etcd/etcdutl/v3',
}

/**
 * Does nothing if the programs exist already. Exits the process if the build fails.
 * @param module the Go module next to this file that pins the release
 */
export function buildEtcd(module: string, output: string, names: readonly (keyof typeof packages)[]): void {
  if (names.every((name) => existsSync(join(output, name)))) {
    process.stdout.write(`${output} exists already\n`)
    return
  }
  if (!hasGo()) {
    process.stderr.write('cannot build etcd: install Go and put it on the PATH\n')
    process.exit(1)
  }
  // Build in a temporary directory and rename it atomically, so that concurrent or interrupted runs are harmless.
  const temporary = `${output}.${process.pid}`
  mkdirSync(temporary, { recursive: true })
  for (const name of names) {
    process.stdout.write(`building ${name} for ${basename(output)} (about a minute)\n`)
    if (!goBuild(fileURLToPath(new URL(module, import.meta.url)), join(temporary, name), packages[name])) {
      rmSync(temporary, { recursive: true })
      process.stderr.write(`cannot build ${name}: see the output of go build above\n`)
      process.exit(1)
    }
  }
  rmSync(output, { recursive: true, force: true })
  renameSync(temporary, output)
  process.stdout.write(`built into ${output}\n`)
}
