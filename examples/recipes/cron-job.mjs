// Run this in every instance of a service. One instance runs the job, and another takes over if that instance stops.
// A new leader starts the function from the beginning, so store the time of the last run in a key if the job must not run early.
import { setTimeout as sleep } from 'node:timers/promises'
import { Client } from 'keelson-client'

await using client = new Client({ endpoints: ['127.0.0.1:2379'] })
const shutdown = new AbortController()

async function runReports({ signal }) {
  while (!signal.aborted) {
    console.log('sending the report') // => sending the report
    shutdown.abort() // A real service does this on SIGTERM.
    await sleep(60_000, undefined, { signal })
  }
}

try {
  await client.elect('cron/reports', runReports, { value: 'instance-1', signal: shutdown.signal })
} catch (error) {
  if (!shutdown.signal.aborted) throw error
}
