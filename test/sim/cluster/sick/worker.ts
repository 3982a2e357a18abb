/** The worker process of the runs with a sick member. */
import { serveRuns } from '../runner/serve.ts'
import { runScenario } from './run.ts'

serveRuns(runScenario)
