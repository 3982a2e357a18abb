/** The worker process of the recovery runs. */
import { serveRuns } from '../runner/serve.ts'
import { runRecovery } from './run.ts'

serveRuns(runRecovery)
