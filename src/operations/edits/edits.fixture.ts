/** A member's part of the engine on a real store, without a process. */
import { putOf, rangeOf, TestStore } from '../../../test/support/fixtures/store.ts'
import { defined } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { Client } from '../../client/index.ts'
import { KvService, type RangeRequest, TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { EditRequest, EditResponse, type EditResponseInit } from '../../generated/keelson/explorer.ts'
import { readKeyHistory } from '../../state/mvcc/explore/history.ts'
import { KeyspaceReader, prefixSpan } from '../../state/mvcc/explore/keyspace-reader.ts'
import { type Batch, previewBatches, writeBatches } from './batches.ts'
import { type EditResult, execute, type Frontend } from './executor.ts'
import { applyEdit, type EditingMember, previewEdit } from './member.ts'
import type { Cluster, Edit } from './model.ts'
import { EditPlan } from './plan.ts'
import { createTxnWriter } from './transactions.ts'

export const testFrontend: Frontend = {
  name: 'the test',
  repeatStep: 'repeat it',
  describeError: errorMessage,
  onWait: () => undefined,
  onProgress: () => undefined,
}

export class EditedStore {
  /** Runs between a member's plan and its transaction. */
  beforeCommit: () => unknown = () => undefined
  /** Runs after an Apply, and may throw to lose its response. */
  afterApply: () => unknown = () => undefined
  /** A member of release 0.9 does not know `planRevision`. */
  ignoresPlanRevision = false
  readonly #made: TestStore
  readonly #member: EditingMember
  readonly #cluster: Cluster

  private constructor(made: TestStore, requestBytesMax: number) {
    this.#made = made
    const member: EditingMember = {
      requestBytesMax,
      openReader: async () => new KeyspaceReader(made.store.state, [prefixSpan('')], () => undefined),
      header: (revision) => ({ revision }),
      findHazard: async () => undefined,
      propose: async (txn) => {
        await this.beforeCommit()
        return defined((await made.apply(made.store.applyTxn(txn))).ok, 'the transaction is valid')
      },
    }
    this.#member = member
    // Like a client, it turns a status into an error.
    const receive = (response: Promise<EditResponseInit>): Promise<EditResponse> =>
      response.then(EditResponse.create, ({ code, message }) =>
        Promise.reject(Object.assign(new Error(message), { code })),
      )
    this.#cluster = {
      preview: (request) => receive(previewEdit(member, EditRequest.create(request))),
      apply: (request) =>
        receive(
          applyEdit(member, EditRequest.create(this.ignoresPlanRevision ? { ...request, planRevision: 0 } : request)),
        ).finally(() => this.afterApply()),
      get: async (key, revision = 0) => (await made.store.range(rangeOf({ key, rangeEnd: '', revision }))).kvs[0],
      count: async (key, rangeEnd, revision) => (await made.store.range(rangeOf({ key, rangeEnd, revision }))).count,
      countPuts: async (key, rangeEnd, revision) =>
        (await made.store.range(rangeOf({ key, rangeEnd, revision, minModRevision: revision }))).kvs.length,
      readHistory: async (key) => ({
        ...(await readKeyHistory(await member.openReader(), { key, before: 0, limit: 1 })),
        compactRevision: made.store.compactRevision,
      }),
      listQuotas: async () => [],
    }
  }

  static async open(values: Readonly<Record<string, string>>, requestBytesMax = 1 << 20): Promise<EditedStore> {
    const store = new EditedStore(await TestStore.open(), requestBytesMax)
    for (const [key, value] of Object.entries(values)) store.put(key, value)
    return store
  }

  get revision(): number {
    return this.#made.store.state.revision
  }

  put(key: string, value: string, lease = 0n): void {
    this.#made.store.applyPut(putOf(key, value, { lease }))
  }

  async delete(key: string): Promise<void> {
    const txn = TxnRequest.create({ success: [{ request: { case: 'requestDeleteRange', value: { key } } }] })
    await this.#made.apply(this.#made.store.applyTxn(txn))
  }

  /** Deletes the keys and writes another one, in one revision. */
  async replace(keys: readonly string[], key: string, value: string): Promise<void> {
    const deletes = keys.map((each) => ({ request: { case: 'requestDeleteRange' as const, value: { key: each } } }))
    const put = { request: { case: 'requestPut' as const, value: putOf(key, value) } }
    await this.#made.apply(this.#made.store.applyTxn(TxnRequest.create({ success: [put, ...deletes] })))
  }

  async compact(): Promise<void> {
    this.#made.store.applyCompaction(this.revision)
    await this.#made.flush()
    await this.#made.settle()
  }

  /** Writes a revert that a client has planned, and that only creates keys. */
  restore(values: Readonly<Record<string, string>>, isLastChance = false): Promise<EditResult> {
    const plan = new EditPlan(Number.POSITIVE_INFINITY)
    for (const [key, value] of Object.entries(values))
      plan.writeIfChanged(key, undefined, { value: Buffer.from(value), lease: 0n })
    const call = async (method: unknown, request: TxnRequest & RangeRequest) => {
      if (method === KvService.methods.range) return this.#made.store.range(rangeOf({ key: request.key, rangeEnd: '' }))
      if (method !== KvService.methods.txn) return this.#cluster.readHistory(request.key)
      const { succeeded, revision } = await this.#member.propose(request)
      await this.afterApply()
      return { succeeded, header: { revision } }
    }
    const writer = createTxnWriter({ call } as unknown as Client, plan.writes, this.revision)
    return execute(writer, testFrontend, async () => isLastChance)
  }

  async read(): Promise<Record<string, string>> {
    const { kvs } = await this.#made.store.range(rangeOf())
    return Object.fromEntries(kvs.map(({ key, value }) => [key, String(value)]))
  }

  preview(edit: Edit): Promise<Batch[]> {
    return Array.fromAsync(previewBatches(this.#cluster, [edit]))
  }

  write(batches: readonly Batch[]): Promise<EditResult> {
    return writeBatches(this.#cluster, batches, testFrontend)
  }

  async edit(edit: Edit): Promise<EditResult> {
    return this.write(await this.preview(edit))
  }
}
