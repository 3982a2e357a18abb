/**
 * The plain HTTP key API with authentication. Each request carries a user name and password, and the server caches the
 * token.
 */

import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, rootLogin } from './auth-setup.ts'

function basic({ user, password }: { readonly user: string; readonly password: string }): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

test('a login survives token invalidation, also for watches, but not a new password', async () => {
  await using data = await temporaryDirectory()
  const args = ['--http-api=meta', '--bcrypt-cost=4']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  await enableTestAuth(server.endpoint)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  const getStatus = async (path: string, headers = basic(annLogin)): Promise<number> => {
    const response = await fetch(`http://${server.endpoint}${path}`, { headers })
    await response.body?.cancel()
    return response.status
  }
  assert.equal(await getStatus('/ann/x'), 404)
  // A password change invalidates tokens, even if the password stays the same.
  await root.auth.changePassword('ann', annLogin.password)
  assert.equal(await getStatus('/ann/x?watch'), 200)
  await root.auth.changePassword('ann', 'another')
  assert.equal(await getStatus('/ann/x?watch'), 401)
  assert.equal(await getStatus('/ann/x?level=local'), 401)
  assert.equal(await getStatus('/ann/x', basic({ user: 'ann', password: 'another' })), 404)
})

test('a request that waits for a login started by a disconnected client still gets a response', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  // Hashing is slow enough that other logins queue behind it.
  const args = ['--http-api=meta', '--bcrypt-cost=11']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args })
  await enableTestAuth(server.endpoint)
  const url = `http://${server.endpoint}/ann/x`
  const guesses = Array.from({ length: 8 }, (_, i) =>
    fetch(url, { headers: basic({ user: 'root', password: `wrong${i}` }) }),
  )
  const [host = '', port] = server.endpoint.split(':')
  const leaver = connect(Number(port), host)
  leaver.write(`GET /ann/x HTTP/1.1\r\nhost: x\r\nauthorization: ${basic(annLogin).authorization}\r\n\r\n`)
  // Once this later request returns, the server has read the earlier one.
  assert.equal((await fetch(`http://${server.endpoint}/health`)).status, 200)
  const waiting = fetch(url, { headers: basic(annLogin) })
  assert.equal((await fetch(`http://${server.endpoint}/health`)).status, 200)
  leaver.destroy()
  assert.equal((await waiting).status, 404)
  for (const guess of guesses) assert.equal((await guess).status, 401)
})

test('GET /status works without a quorum, and still checks the password', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 2, args: ['--http-api=vault', '--bcrypt-cost=4'] })
  const { endpoint } = cluster.member(0)
  await enableTestAuth(endpoint)
  await cluster.member(1).kill()
  const getStatus = (headers = {}) => fetch(`http://${endpoint}/status`, { headers })
  const { nodes } = (await (await getStatus(basic(annLogin))).json()) as { nodes: unknown[] }
  assert.equal(nodes.length, 2)
  assert.equal((await getStatus(basic({ ...annLogin, password: 'wrong' }))).status, 401)
  assert.equal((await getStatus()).status, 401)
})
