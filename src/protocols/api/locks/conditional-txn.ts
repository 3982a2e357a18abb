import { CompareResult, CompareTarget, type RequestOpInit, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'

/** A revision that a key must have. Both are 0 for a missing key. */
export type KeyCondition = { readonly key: string } & (
  | { readonly createRevision: number }
  | { readonly modRevision: number }
)

export function conditionalTxn(
  condition: KeyCondition,
  success: readonly RequestOpInit[],
  failure: readonly RequestOpInit[],
): TxnRequest {
  const expected =
    'modRevision' in condition
      ? ({ target: CompareTarget.MOD, targetUnion: { case: 'modRevision', value: condition.modRevision } } as const)
      : ({
          target: CompareTarget.CREATE,
          targetUnion: { case: 'createRevision', value: condition.createRevision },
        } as const)
  return TxnRequest.create({
    compare: [{ key: condition.key, result: CompareResult.EQUAL, ...expected }],
    success,
    failure,
  })
}
