import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeyChange } from '../../generated/keelson/explorer.ts'
import { RequestError } from '../../rules/errors.ts'
import { testFrontend } from './edits.fixture.ts'
import { execute, type Transaction } from './executor.ts'
import { Action } from './model.ts'
import { Conflict } from './outcome.ts'

test('a conflict does not hide the unknown outcome of a transaction that was sent with it', async () => {
  const round = ['changed', 'lost'].map((key) => ({ changes: [KeyChange.create({ key, action: Action.Create })] }))
  const writing = execute<Transaction>(
    {
      kind: 'revert',
      rounds: [round],
      startRevision: 1,
      readHistory: async () => ({ revisions: [], compactRevision: 0 }),
      async send(transaction, isRetry) {
        if (transaction === round[1] && !isRetry) throw new RequestError('Timeout')
        return new Conflict('a key has changed')
      },
      findReceipt: async () => undefined,
      sort: (transactions) => [[...transactions]],
      listQuotas: async () => [],
    },
    testFrontend,
  )
  await assert.rejects(writing, ({ message }: Error) => {
    assert.doesNotMatch(message, /Nothing was written/)
    return message.includes('may have taken effect')
  })
})
