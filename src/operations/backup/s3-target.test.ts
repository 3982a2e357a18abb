import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { openSnapshotStore } from './open-store.ts'
import { chooseTarget } from './s3-target.ts'
import { defaultStoreFlags } from './snapshot-store.ts'

Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b', AWS_EC2_METADATA_DISABLED: 'true' })

interface Row {
  readonly name: string
  /** `URL` stands for the service. */
  readonly config: string
  readonly environment?: NodeJS.ProcessEnv
  /** The only region and addressing style that the service accepts. */
  readonly accepts: string
  /** The routes that the service gets and rejects before the store has settled on one. */
  readonly rejects?: readonly string[]
  /** How the service rejects a route. By default, it reports a wrong region. */
  readonly reject?: (response: ServerResponse) => void
}

const given = { AWS_ENDPOINT_URL_S3: 'URL' }
const rows: readonly Row[] = [
  {
    name: "an endpoint gets the selected profile's region",
    config: '[profile p]\nregion = eu-west-1',
    environment: { ...given, AWS_PROFILE: 'p' },
    accepts: 'eu-west-1 path',
  },
  {
    name: 'a service that expects us-east-1 still works with a selected profile for another region',
    config: '[profile p]\nregion = eu-west-1',
    environment: { ...given, AWS_PROFILE: 'p' },
    accepts: 'us-east-1 path',
    rejects: ['eu-west-1 path'],
  },
  {
    name: 'a default profile for AWS does not change the requests to a service that expects us-east-1',
    config: '[default]\nregion = eu-west-1',
    environment: given,
    accepts: 'us-east-1 path',
  },
  {
    name: "a service that rejects us-east-1 gets the default profile's region",
    config: '[default]\nregion = eu-west-1',
    environment: given,
    accepts: 'eu-west-1 path',
    rejects: ['us-east-1 path'],
  },
  {
    name: 'a default profile with a region that AWS does not have is used at once',
    config: '[default]\nregion = nl-ams',
    environment: given,
    accepts: 'nl-ams path',
  },
  {
    name: "a variable wins over the profile's region and endpoint",
    config: '[default]\nregion = nl-ams\nendpoint_url = http://127.0.0.1:1',
    environment: { ...given, AWS_REGION: 'garage' },
    accepts: 'garage path',
  },
  {
    name: "a profile's endpoint gets the bucket in the path, and needs no region",
    config: '[default]\nendpoint_url = URL',
    accepts: 'us-east-1 path',
    rejects: ['us-east-1 virtual'],
  },
  {
    name: 'the endpoint in a services section wins over the general one',
    config:
      '[default]\nregion = r\nservices = own\nendpoint_url = http://127.0.0.1:1\n[services own]\ns3 =\n  endpoint_url = URL',
    accepts: 'r path',
    rejects: ['r virtual'],
  },
  {
    name: "a profile's endpoint that needs the bucket in the host name still works",
    config: '[default]\nregion = r\nendpoint_url = URL',
    accepts: 'r virtual',
    rejects: ['r path'],
  },
  {
    name: 'a 404 for the bucket in the path does not hide a service that needs the bucket in the host name',
    config: '[default]\nregion = r\nendpoint_url = URL',
    accepts: 'r virtual',
    rejects: ['r path', 'r path'],
    reject: (response) => response.writeHead(404).end('404 page not found'),
  },
  {
    name: 'a region that the SDK cannot sign for does not affect a given endpoint',
    config: '[default]\nregion = "eu-west-1"',
    environment: given,
    accepts: 'us-east-1 path',
  },
  {
    name: "a profile's addressing style applies to its endpoint",
    config: '[default]\nregion = r\nendpoint_url = URL\ns3 =\n  addressing_style = virtual',
    accepts: 'r virtual',
  },
]

/** The mock is also the HTTP proxy, so that no host name is ever resolved. */
async function openStore(t: TestContext, { config, environment = {}, accepts, reject }: Omit<Row, 'name'>) {
  const routes: string[] = []
  const service = createServer((request, response) => {
    const region = /Credential=[^/]+\/\d+\/([^/]+)/.exec(request.headers.authorization ?? '')?.[1]
    const route = `${region} ${request.headers.host?.startsWith('backups.') ? 'virtual' : 'path'}`
    routes.push(route)
    request.resume()
    if (route === accepts) response.writeHead(request.method === 'HEAD' ? 404 : 200, { etag: '"1"' }).end()
    else if (reject !== undefined) reject(response)
    else response.writeHead(400).end('<Error><Code>AuthorizationHeaderMalformed</Code><Message>wrong</Message></Error>')
  }).listen(0, '127.0.0.1')
  await once(service, 'listening')
  t.after(() => service.close().closeAllConnections())
  const url = 'http://s3.invalid:9000'
  const path = join(testDirectory(t), 'config')
  await writeFile(path, config.replace(/\bURL\b/, url))
  const store = await openSnapshotStore('s3://backups/a', defaultStoreFlags, {
    ...environment,
    ...(environment['AWS_ENDPOINT_URL_S3'] && { AWS_ENDPOINT_URL_S3: url }),
    AWS_CONFIG_FILE: path,
    AWS_SHARED_CREDENTIALS_FILE: `${path}.none`,
    HTTP_PROXY: `http://127.0.0.1:${(service.address() as AddressInfo).port}`,
  })
  return { store, routes }
}

async function* oneChunk(): AsyncGenerator<Buffer> {
  yield Buffer.from('data')
}

for (const { name, ...row } of rows) {
  test(name, async (t) => {
    const { store, routes } = await openStore(t, row)
    await Promise.all([store.exists('s3://backups/b'), store.write('s3://backups/a', oneChunk())])
    await store.remove('s3://backups/a')
    assert.deepEqual(routes.toSorted(), [...(row.rejects ?? []), row.accepts, row.accepts, row.accepts].toSorted())
  })
}

test("a profile's endpoint at AWS leaves the region and the addressing style to the SDK", () => {
  const target = chooseTarget(defaultStoreFlags, {}, { endpoint: 'https://s3.eu-west-1.amazonaws.com' })
  assert.deepEqual(target, { endpoint: '', route: { region: undefined, isPathStyle: false }, followsRedirects: true })
})

test("a profile's endpoint can redirect to the bucket's region", async (t) => {
  const { store, routes } = await openStore(t, {
    config: '[default]\nregion = r\nendpoint_url = URL',
    accepts: 'other path',
    reject: (response) => response.writeHead(301, { 'x-amz-bucket-region': 'other' }).end(),
  })
  await store.remove('s3://backups/a')
  assert.deepEqual(routes, ['r path', 'other path'])
})

test('a service that rejects both regions causes an error that names the remedy', async (t) => {
  const { store } = await openStore(t, { config: '[default]\nregion = nl-ams', environment: given, accepts: 'r path' })
  await assert.rejects(store.remove('s3://backups/a'), /AuthorizationHeaderMalformed: wrong .*--s3-region/)
})
