import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import {
  type RequestOp,
  type RequestOpInit,
  TxnRequest,
  type TxnRequestInit,
} from '../../../generated/etcdserverpb/kv.ts'
import { writesKeyTwice } from './txn-keys.ts'

type Run = readonly NonNullable<RequestOp['request']>[]

/** Every sequence of operations that a transaction can run, with each list in the order that the rule names. */
function listRuns({ success, failure }: TxnRequest): Run[] {
  return [success, failure].flatMap((ops) =>
    ['requestDeleteRange', 'requestTxn', 'requestPut']
      .flatMap((kind) => ops.flatMap(({ request }) => (request?.case === kind ? [request] : [])))
      .reduce<Run[]>(
        (runs, op) =>
          runs.flatMap((run) =>
            (op.case === 'requestTxn' ? listRuns(op.value) : [[op]]).map((rest) => [...run, ...rest]),
          ),
        [[]],
      ),
  )
}

function isWritten(key: string, run: Run): boolean {
  return run.some((op) =>
    op.case === 'requestDeleteRange' && op.value.rangeEnd !== ''
      ? op.value.key <= key && key < op.value.rangeEnd
      : op.case !== 'requestTxn' && op.value.key === key,
  )
}

test('a transaction writes a key twice exactly if a put follows a write of its key in one of its runs', () => {
  const seed = Number(process.env['SEED'] ?? 1)
  const random = new SeededEntropy(seed)
  const pick = (choices: readonly string[]): string => choices[random.below(choices.length)] ?? ''
  const drawKey = (): string => pick([...'abcdefgh', 'a\0'])
  const drawOp = (depth: number): RequestOpInit => {
    if (depth > 0 && random.chance(0.4)) return { request: { case: 'requestTxn', value: drawTxn(depth - 1) } }
    if (random.chance(0.7)) return { request: { case: 'requestPut', value: { key: drawKey() } } }
    const rangeEnd = pick(['', '\0', drawKey(), drawKey()])
    return { request: { case: 'requestDeleteRange', value: { key: drawKey(), rangeEnd } } }
  }
  const drawOps = (depth: number) => Array.from({ length: random.below(4) }, () => drawOp(depth))
  const drawTxn = (depth: number): TxnRequestInit => ({ success: drawOps(depth), failure: drawOps(depth) })
  const verdicts = new Set<boolean>()
  for (let i = 0; i < 2000; i++) {
    const txn = TxnRequest.create(drawTxn(2))
    const expected = listRuns(txn).some((run) =>
      run.some((op, at) => op.case === 'requestPut' && isWritten(op.value.key, run.slice(0, at))),
    )
    assert.equal(writesKeyTwice(txn), expected, `SEED=${seed}, transaction ${i}`)
    verdicts.add(expected)
  }
  assert.equal(verdicts.size, 2)
})
