import { toError } from '../../../base/error-message.ts'
import { type Client, RequestError } from '../../../client/index.ts'
import { AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { command } from '../shared/command.ts'
import { clusterFlag, formatElapsed, resolveTargetEndpoints } from '../shared/endpoints.ts'
import { field } from '../shared/fields.ts'

interface Health {
  readonly endpoint: string
  readonly health: boolean
  readonly took: string
  readonly error: string
}

export const endpointHealth = command({
  name: 'health',
  usage: 'endpoint health',
  summary: 'Tests whether each endpoint can serve requests',
  examples: ['endpoint health --cluster'],
  description: `Checks that each endpoint serves a linearizable read, which requires a quorum, and that no alarm is set.`,
  flags: clusterFlag,
  async run({ session, flags }) {
    session.rejectFormats('protobuf')
    const client = await session.client()
    const checked: Health[] = []
    // Check concurrently and list in response order, because a dead endpoint takes its whole timeout.
    let cause: Error | undefined
    const check = async (endpoint: string): Promise<void> => {
      const start = performance.now()
      const error = await findAlarms(client, endpoint).catch((failure: unknown) => {
        cause = toError(failure)
        return cause.message
      })
      checked.push({ endpoint, health: error === '', took: formatElapsed(start), error })
    }
    await Promise.all((await resolveTargetEndpoints(session, flags.cluster)).map(check))
    if (session.format === 'simple')
      for (const each of checked.filter(({ health }) => !health)) session.printStderr(describeHealth(each))
    await session.print({
      simple: () => checked.filter(({ health }) => health).map((each) => `${describeHealth(each)}\n`),
      json: () => checked.map(({ error, ...each }) => (error === '' ? each : { ...each, error })),
      fields: () => checked.map(healthFields).join(''),
      table: () => ({
        headers: ['Endpoint', 'Health', 'Took', 'Error'],
        rows: checked.map(({ endpoint, health, took, error }) => [endpoint, String(health), took, error]),
      }),
    })
    if (checked.some(({ health }) => !health)) throw new Failure(ExitCode.Error, 'unhealthy cluster', { cause })
  },
})

/** Returns an empty string if the endpoint is healthy. Throws if it serves no linearizable read. */
async function findAlarms(client: Client, endpoint: string): Promise<string> {
  await probeLinearizableRead(client, endpoint)
  const { alarms } = await client.maintenance.alarms({ endpoint })
  if (alarms.length === 0) return ''
  return `Active Alarm(s): ${alarms.map(({ alarm }) => `${AlarmTypeName[alarm]} `).join('')}`
}

/** Performs a linearizable read. A permission error also proves that a quorum responded. */
async function probeLinearizableRead(client: Client, endpoint: string): Promise<void> {
  try {
    await client.kv.get('health', { endpoint })
  } catch (error) {
    if (!(error instanceof RequestError) || error.reason !== 'PermissionDenied') throw error
  }
}

function describeHealth({ endpoint, health, took, error }: Health): string {
  if (health) return `${endpoint} is healthy: successfully committed proposal: took = ${took}`
  return `${endpoint} is unhealthy: failed to commit proposal: ${error}`
}

function healthFields({ endpoint, health, took, error }: Health): string {
  const lines = [
    field('Endpoint', endpoint),
    field('Health', health),
    field('Took', { bare: took }),
    field('Error', { bare: error }),
  ]
  return `${lines.join('')}\n`
}
