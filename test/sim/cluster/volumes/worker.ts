/** The worker process of the volume stories. */
import { serveRuns } from '../runner/serve.ts'
import { runStory } from './run.ts'

serveRuns(runStory)
