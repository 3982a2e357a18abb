/** Measures the results of requests. */
import type { KeyValue } from './key-value.ts'
import type { TxnResult } from './requests.ts'

/** The total size of the keys and values. */
export function sumKvBytes(kvs: readonly KeyValue[]): number {
  let bytes = 0
  for (let i = 0; i < kvs.length; i++) {
    const { key, value } = kvs[i] as KeyValue
    bytes += key.length + value.length
  }
  return bytes
}

/** Calls `visit` with each list of key-values that the transaction returns. */
export function forEachKvList({ responses }: TxnResult, visit: (kvs: readonly KeyValue[]) => void): void {
  for (const result of responses) {
    if (result.case === 'responseRange') visit(result.value.kvs)
    else if (result.case === 'responseDeleteRange') visit(result.value.prevKvs)
    else if (result.case === 'responseTxn') forEachKvList(result.value, visit)
    else if (result.value.prevKv !== undefined) visit([result.value.prevKv])
  }
}

export function txnResultBytes(result: TxnResult): number {
  let bytes = 0
  forEachKvList(result, (kvs) => {
    bytes += sumKvBytes(kvs)
  })
  return bytes
}
