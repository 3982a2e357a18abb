/** A member's part of the engine on a real store, without a process. */
import { putOf, rangeOf, TestStore } from '../../../test/support/fixtures/store.ts'
import { defined } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { EditRequest, EditResponse, type EditResponseInit } from '../../generated/keelson/explorer.ts'
import { KeyspaceReader, prefixSpan } from '../../state/mvcc/explore/keyspace-reader.ts'
import { type Batch, previewBatches, writeBatches } from './batches.ts'
import type { EditResult, Frontend } from './executor.ts'
import { applyEdit, type EditingMember, previewEdit } from './member.ts'
import type { Cluster, Edit } from './model.ts'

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
  readonly #made: TestStore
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
    // Like a client, it turns a status into an error.
    const receive = (response: Promise<EditResponseInit>): Promise<EditResponse> =>
      response.then(EditResponse.create, ({ code, message }) =>
        Promise.reject(Object.assign(new Error(message), { code })),
      )
    this.#cluster = {
      preview: (request) => receive(previewEdit(member, EditRequest.create(request))),
      apply: (request) => receive(applyEdit(member, EditRequest.create(request))).finally(() => this.afterApply()),
      get: async (key) => (await made.store.range(rangeOf({ key, rangeEnd: '' }))).kvs[0],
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
