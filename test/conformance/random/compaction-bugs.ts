/** Changes the two requests that etcd 3.7 gets wrong after certain compactions. Both servers receive the changed request. */
import { KvService, type TxnResponse } from '../../../src/generated/etcdserverpb/kv.ts'
import { MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'

interface WatchMessage {
  readonly requestUnion?: { readonly case: string; readonly value: { readonly startRevision?: number } }
}

export class CompactionBugs {
  readonly #compacted = new Set<number>()
  /** The revisions of the transactions that may have changed a key twice. */
  readonly #repeating = new Set<number>()

  /** Call it for each successful call. */
  learn(method: MethodDefinition, request: unknown, response: unknown): void {
    if (method === KvService.methods.compact) this.#compacted.add((request as { revision?: number }).revision ?? 0)
    if (method !== KvService.methods.txn) return
    const kinds = listOperations(response as TxnResponse)
    if (kinds.includes('responsePut') && kinds.includes('responseDeleteRange'))
      this.#repeating.add((response as TxnResponse).header?.revision ?? 0)
  }

  /** After a compaction at revision 0, etcd returns that compaction's hash for the current revision. Names the revision instead. */
  adaptCall(method: MethodDefinition, request: { revision?: number }, currentRevision: number): object {
    const isFrozen = method === MaintenanceService.methods.hashKv && !request.revision && this.#compacted.has(0)
    return isFrozen ? { revision: currentRevision } : request
  }

  /** At the compact revision, etcd keeps only the last change of each key. Starts the watch after such a revision. */
  adaptWatch(message: unknown): unknown {
    const { requestUnion } = message as WatchMessage
    const start = requestUnion?.value.startRevision ?? 0
    if (!this.#compacted.has(start) || !this.#repeating.has(start)) return message
    return { requestUnion: { ...requestUnion, value: { ...requestUnion?.value, startRevision: start + 1 } } }
  }
}

function listOperations({ responses }: TxnResponse): (string | undefined)[] {
  return responses.flatMap(({ response }) =>
    response?.case === 'responseTxn' ? listOperations(response.value) : [response?.case],
  )
}
