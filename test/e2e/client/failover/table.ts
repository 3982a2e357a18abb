/**
 * While a quorum is reachable through any endpoint, every feature of the client works again after its member fails.
 *
 * Each test is one column of the table: it sets all features up on one client, injects the failure, and checks them
 * concurrently. The recovery times are diagnostics. On an idle machine they are below five seconds.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { defined } from '../../../../src/base/assert.ts'
import { AuthService, Client, type ClientOptions } from '../../../../src/client/index.ts'
import { hasReason } from '../../../../src/rules/errors.ts'
import type { TestServer } from '../../../../src/testing/index.ts'
import { eventually } from '../../../support/eventually.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'
import { temporaryDirectory } from '../../../support/temporary-directory.ts'
import { features } from './features.ts'

export type FaultyCluster = AsyncDisposable &
  Pick<TestServer, 'endpoints' | 'leader' | 'kill' | 'freeze' | 'isolate' | 'dropTraffic'>

type StartCluster = (flags: readonly string[], credentials: typeof root) => Promise<FaultyCluster>

interface Skips {
  readonly skip?: string | false
  readonly skipVariants?: string | false
}

type Role = 'leader' | 'follower'

interface Column {
  readonly failure: string
  /** The role of the member that the client uses. */
  readonly used: Role
  /** The role of the member that fails. */
  readonly failed: Role
  readonly fault: 'kill' | 'freeze' | 'isolate' | 'dropTraffic'
  readonly hasTokens: boolean
  /** The client's only endpoint is a load balancer, which keeps established connections after the failure. */
  readonly isBalanced?: true
}

const root = { user: 'root', password: 'secret' }
const patient = { dialTimeoutMs: 90_000, requestTimeoutMs: 90_000 }

const faults = [
  { failure: 'is killed', fault: 'kill' },
  { failure: 'is frozen', fault: 'freeze' },
  { failure: 'is cut off from its peers', fault: 'isolate' },
  { failure: 'is silently unreachable', fault: 'dropTraffic' },
] as const

/** Every fault hits a leader once and a follower once. Which of the two has expiring tokens alternates. */
const columns: readonly Column[] = [false, true].flatMap((hasTokens) => [
  ...faults.map((fault, at): Column => {
    const role = (at % 2 === 0) === hasTokens ? 'leader' : 'follower'
    return { ...fault, used: role, failed: role, hasTokens }
  }),
  { failure: 'loses its leader', fault: 'freeze', used: 'follower', failed: 'leader', hasTokens },
  { ...faults[hasTokens ? 1 : 2], used: 'follower', failed: 'follower', hasTokens, isBalanced: true },
])

/** `skipVariants` leaves one column: a leader that is cut off from its peers, with expiring tokens. */
export function defineFailoverTable(
  product: string,
  start: StartCluster,
  { skip = false, skipVariants = false }: Skips,
): void {
  describe(`failover with ${product}`, { concurrency: 2, skip }, () => {
    for (const column of columns) {
      const tokens = column.hasTokens ? 'with expiring tokens' : 'without tokens'
      const place = column.isBalanced ? 'behind a load balancer' : 'in use'
      const name = `everything works again when the ${column.used} ${place} ${column.failure}, ${tokens}`
      const isVariant = !column.hasTokens || column.fault !== 'isolate'
      test(name, { timeout: 300_000, skip: isVariant && skipVariants }, (t) => checkColumn(t, start, column))
    }
  })
}

async function checkColumn(t: TestContext, start: StartCluster, column: Column): Promise<void> {
  const { hasTokens } = column
  await using directory = await temporaryDirectory()
  const keyFile = join(directory.path, 'jwt-key')
  await writeFile(keyFile, 'a key for signing tokens')
  // Unlike a simple token, a JWT expires even while it is in use.
  const flags = hasTokens ? [`--auth-token=jwt,priv-key=${keyFile},sign-method=HS256,ttl=3s`] : []
  await using cluster = await start(flags, root)
  const clients: Client[] = []
  using _ = { [Symbol.dispose]: () => clients.map((client) => client.close()) }
  const connect = (endpoints: ClientOptions['endpoints']): Client => {
    clients.push(new Client({ endpoints, ...patient, credentials: hasTokens ? root : undefined }))
    return defined(clients.at(-1), 'a client was added')
  }
  if (hasTokens) await enableAuthentication(connect(cluster.endpoints))

  const leader = await cluster.leader()
  const indexes = { leader, follower: (leader + 1) % 3 }
  const used = indexes[column.used]
  const failed = indexes[column.failed]
  const endpointOf = (index: number): string => defined(cluster.endpoints[index % 3], 'there are three members')
  const endpoints = [used, used + 1, used + 2].map(endpointOf)
  const addressOf = (index: number) => ({ host: '127.0.0.1', port: Number(endpointOf(index).split(':').at(-1)) })
  const balancer = column.isBalanced && (await TcpProxy.start(addressOf(used)))
  t.after(() => balancer?.close())
  const client = connect(balancer === undefined ? endpointOf(used) : `127.0.0.1:${balancer.port}`)
  await client.get('connect')
  if (balancer === undefined) client.setEndpoints(endpoints)
  const survivors = endpoints.filter((endpoint) => endpoint !== endpointOf(failed))
  const stage = { client, bystander: connect(survivors), connect: () => connect(endpoints) }
  const checks = await Promise.all(
    Object.entries(features).map(async ([name, setUp]) => ({ name, check: await setUp(stage) })),
  )
  if (hasTokens) await waitForTokenExpiry(stage.bystander)

  balancer?.retarget(addressOf(failed + 1))
  cluster[column.fault](failed)
  const failedMs = performance.now()
  const times = await Promise.all(
    checks.map(async ({ name, check }) => {
      await check().catch((cause: unknown) => assert.fail(new Error(`${name} did not recover`, { cause })))
      return `${name} ${Math.round(performance.now() - failedMs)}`
    }),
  )
  t.diagnostic(`recovery in ms: ${times.join(', ')}`)
}

async function enableAuthentication({ auth }: Client): Promise<void> {
  await eventually('authentication is enabled', async () => {
    if (!(await auth.users()).includes(root.user)) await auth.addUser(root.user, root.password)
    if (!(await auth.roles()).includes('root')) await auth.addRole('root')
    await auth.grantRole(root.user, 'root')
    await auth.enable()
    return true
  })
}

/** Waits until a new token has expired, and with it the tokens of all open streams. */
async function waitForTokenExpiry(client: Client): Promise<void> {
  const { token } = await client.call(AuthService.methods.authenticate, { name: root.user, password: root.password })
  const isRejected = (error: unknown) => hasReason(error, 'InvalidAuthToken') || undefined
  await eventually('the token expires', () => client.get('key', { token }).then(() => undefined, isRejected))
}
