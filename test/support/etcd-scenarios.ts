/** Locates the scenario files of etcd's Raft library, which are not part of this repository. */
import { fileURLToPath } from 'node:url'
import { cacheDirectory, isInstalled } from './install.ts'

/** The Go module that pins etcd, and with it the Raft library. */
export const etcdModule = fileURLToPath(new URL('../conformance/etcd-module', import.meta.url))

/** The output directory of `npm run tools -- raft-scenarios`. */
export const cachedScenarios = cacheDirectory('raft-scenarios', `${etcdModule}/go.mod`)

/** Returns the directory with `confchange`, `interaction` and `quorum`: `KEELSON_RAFT_SCENARIOS`, or else the installed one. */
export function findEtcdScenarios(): string | undefined {
  return process.env['KEELSON_RAFT_SCENARIOS'] || (isInstalled(cachedScenarios) ? cachedScenarios : undefined)
}
