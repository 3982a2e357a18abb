/** The script of the worker thread in which `import` parses a large file. A thread that fills its heap fails without a crash. */
import { parentPort, workerData } from 'node:worker_threads'
import { type Pair, type ReadOptions, readKeyFile } from '../../../operations/key-files/key-files.ts'

export interface ImportJob {
  readonly file: Uint8Array
  readonly options: ReadOptions
}

export interface ImportResult {
  readonly pairs: Pair[]
  readonly warnings: readonly string[]
}

const { file, options }: ImportJob = workerData
const warnings: string[] = []
const pairs = readKeyFile(file, options, (warning) => warnings.push(warning))
parentPort?.postMessage({ pairs, warnings } satisfies ImportResult)
