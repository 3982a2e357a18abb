/** Changes to users take effect at once on the plain HTTP API and in the console, even with JWTs, which outlive them. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { routes } from '../../../src/protocols/console/messages.ts'
import { ConsoleApiClient } from '../../support/console-api-client.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { enableTestAuth, rootLogin } from './auth-setup.ts'

type Login = typeof rootLogin

let directory: Awaited<ReturnType<typeof temporaryDirectory>>
let server: KeelsonProcess

before(async () => {
  directory = await temporaryDirectory()
  const secret = join(directory.path, 'secret')
  await writeFile(secret, 'the signing secret of this test, 0123456789')
  const args = [
    '--http-api=vault',
    '--bcrypt-cost=4',
    '--cors=http://app.example',
    `--auth-token=jwt,sign-method=HS256,priv-key=${secret}`,
  ]
  server = await KeelsonProcess.start({ dataDir: join(directory.path, 'data'), args })
  await enableTestAuth(server.endpoint)
})

after(async () => {
  await server[Symbol.asyncDispose]()
  await directory[Symbol.asyncDispose]()
})

function send(path: string, authorization: string, body?: object): Promise<Response> {
  const post = body && { method: 'POST', body: JSON.stringify(body) }
  return fetch(`http://${server.endpoint}${path}`, { headers: { authorization }, ...post })
}

const basic = ({ user, password }: Login): string => `Basic ${btoa(`${user}:${password}`)}`

async function fetchToken({ user, password }: Login): Promise<string> {
  const response = await send('/v3/auth/authenticate', '', { name: user, password })
  return ((await response.json()) as { token: string }).token
}

async function callAsRoot(path: string, body: object): Promise<void> {
  const response = await send(`/v3/${path}`, await fetchToken(rootLogin), body)
  assert.equal(response.status, 200, await response.text())
}

async function addUser(user: string, role: string): Promise<Login> {
  await callAsRoot('auth/user/add', { name: user, password: 'old' })
  await callAsRoot('auth/user/grant', { user, role })
  return { user, password: 'old' }
}

/** Returns a function that reads on until the text contains `marker` or the stream closes, and returns all text. */
function follow({ body }: Response): (marker: string) => Promise<string> {
  assert.ok(body)
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let text = ''
  return async (marker) => {
    while (!text.includes(marker)) {
      // The console aborts the responses of a closed session.
      const { value } = await reader.read().catch(() => ({ value: undefined }))
      if (value === undefined) break
      text += value
    }
    return text
  }
}

test("an administrator's old password, token and console session stop working", async () => {
  const login = await addUser('admin', 'root')
  const token = await fetchToken(login)
  const session = await ConsoleApiClient.open(server.endpoint, login)
  assert.equal((await send('/status', basic(login))).status, 200)
  await callAsRoot('auth/user/changepw', { name: login.user, password: 'new' })
  const member = { id: 'x', addr: '127.0.0.1:1' }
  assert.equal((await send('/status', basic(login))).status, 401)
  for (const old of [basic(login), token]) assert.equal((await send('/join', old, member)).status, 401)
  assert.equal(await session.status(routes.snapshot), 401)
  assert.equal(await session.status(`${routes.gateway}auth/role/add`, { name: 'x' }), 401)
  assert.equal((await send('/status', basic({ ...login, password: 'new' }))).status, 200)
})

const revocations: Readonly<Record<string, (name: string) => Promise<void>>> = {
  'is deleted': (name) => callAsRoot('auth/user/delete', { name }),
  'gets a new password': (name) => callAsRoot('auth/user/changepw', { name, password: 'new' }),
  'loses a role': (name) => callAsRoot('auth/user/revoke', { name, role: 'r' }),
}
for (const [name, revoke] of Object.entries(revocations)) {
  test(`watches survive unrelated changes, but deliver nothing after their user ${name}`, async () => {
    const login = await addUser(name.replaceAll(' ', '-'), 'r')
    const session = await ConsoleApiClient.open(server.endpoint, login)
    const key = btoa('ann/k')
    const events = follow(await send('/key/ann/k?watch', basic(login)))
    const watch = follow(await session.call(`${routes.gateway}watch`, { create_request: { key } }))
    await callAsRoot('auth/role/add', { name })
    await callAsRoot('kv/put', { key, value: btoa('public') })
    assert.match(await events('public'), /public/)
    assert.ok((await watch(btoa('public'))).includes(btoa('public')))
    await revoke(login.user)
    await callAsRoot('kv/put', { key, value: btoa('secret') })
    assert.match(await events('secret'), /event: error\n.*\n\n$/)
    assert.ok(!(await watch(btoa('secret'))).includes(btoa('secret')))
  })
}

test('a page that --cors names may resume a watch', async () => {
  const headers = { origin: 'http://app.example', 'access-control-request-headers': 'last-event-id' }
  const response = await fetch(`http://${server.endpoint}/key/a?watch`, { method: 'OPTIONS', headers })
  assert.match(response.headers.get('access-control-allow-headers') ?? '', /last-event-id/)
})
