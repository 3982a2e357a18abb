/** Connects the engine of edits to a session and its terminal. */
import { errorMessage } from '../../../base/error-message.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { type EditResponse, ExplorerService } from '../../../generated/keelson/explorer.ts'
import { QuotasService } from '../../../generated/keelson/quota.ts'
import type { Frontend } from '../../../operations/edits/executor.ts'
import { describeLosses } from '../../../operations/edits/losses.ts'
import type { Change, Cluster } from '../../../operations/edits/model.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { callExplorer } from './explorer.ts'
import type { Session } from './session.ts'

/** `--command-timeout` applies to each call. */
export function connectCluster(session: Session): Cluster<EditResponse> {
  return {
    preview: (request) => callExplorer(session, ExplorerService.methods.preview, request),
    apply: (request) => callExplorer(session, ExplorerService.methods.apply, request),
    get: async (key, revision = 0) => (await session.call(KvService.methods.range, { key, revision })).kvs[0],
    count: async (key, rangeEnd, revision) =>
      (await session.call(KvService.methods.range, { key, rangeEnd, revision, countOnly: true })).count,
    async countPuts(key, rangeEnd, revision) {
      const request = { key, rangeEnd, revision, minModRevision: revision, keysOnly: true }
      return (await session.call(KvService.methods.range, request)).kvs.length
    },
    readHistory: (key) => callExplorer(session, ExplorerService.methods.history, { key, limit: 1 }),
    listQuotas: async () => (await session.call(QuotasService.methods.quotaList, {})).quotas,
  }
}

/** Shows the progress of the writes, and announces each kind of wait once. */
export function openFrontend(session: Session, label: string, repeatStep: string): Frontend & Disposable {
  const progress = showProgress({ label, unit: 'keys' })
  const announced = new Set<string>()
  let shownKeys = 0
  return {
    name: 'keelsonctl',
    repeatStep,
    describeError: errorMessage,
    onWait(reason) {
      if (announced.has(reason)) return
      announced.add(reason)
      progress.clear()
      session.printStderr(reason)
    },
    onProgress(keys, plannedKeys) {
      progress.setTotal(plannedKeys)
      progress.add(keys - shownKeys)
      shownKeys = keys
    },
    [Symbol.dispose]: () => progress[Symbol.dispose](),
  }
}

export function warnOfLosses(session: Session, changes: readonly Change[]): void {
  for (const loss of describeLosses(changes)) session.printStderr(`Warning: ${loss}`)
}
