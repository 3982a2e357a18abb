/** The worker process of the rollback runs. */
import { serveRuns } from '../runner/serve.ts'
import type { RunRequest } from '../runner/worker.ts'
import { runRollback } from './run.ts'

serveRuns(({ seed, verbose = false }: RunRequest) => runRollback(seed, verbose))
