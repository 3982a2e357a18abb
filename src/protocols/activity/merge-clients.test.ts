import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClientInfo, ClientListResponse } from '../../generated/keelson/clients.ts'
import { mergeClients } from './merge-clients.ts'

function listOf(member: string, blockedSeconds: number | undefined, more = false) {
  const clients = blockedSeconds === undefined ? [] : [ClientInfo.create({ id: 'user:ann', blockedSeconds })]
  return { member, response: ClientListResponse.create({ clients, more }) }
}

test('a blocked client is listed with the members that are known to have no block', () => {
  const others = [listOf('restarted', 0), listOf('joined', undefined), listOf('crowded', undefined, true)]
  const [blocked] = mergeClients([listOf('blocking', 60), ...others])
  assert.deepEqual([blocked?.blockedSeconds, blocked?.notBlockedOn], [60, ['joined', 'restarted']])
  assert.deepEqual(mergeClients(others)[0]?.notBlockedOn, [])
})

test('reads load the member that serves them, and writes load every member', () => {
  const reader = { id: 'user:reader', load: 700, reads: { bytes: 700 } }
  const writer = { id: 'user:writer', load: 200, writes: { bytes: 200 } }
  const merged = mergeClients([
    { member: 'a', response: ClientListResponse.create({ clients: [reader], omittedLoad: 30, omittedWriteLoad: 10 }) },
    { member: 'b', response: ClientListResponse.create({ clients: [writer] }) },
  ])
  assert.deepEqual(
    merged.map(({ memberLoads }) => memberLoads.map(({ member, load, totalLoad }) => `${member} ${load}/${totalLoad}`)),
    [['a 700/930'], ['a 200/930', 'b 200/210']],
  )
})

test('prefixes and hot keys add up over the members', () => {
  const listAt = (member: string, key: string, requests: number) => {
    const prefixes = [
      { prefix: '/small/', requests },
      { prefix: '/large/', bytes: 1_000_000 },
    ]
    const reads = { requests, bytes: 1_000_000, prefixes, hotKey: { key, requests } }
    return { member, response: ClientListResponse.create({ clients: [{ id: 'local', reads }] }) }
  }
  const [client] = mergeClients([listAt('a', '/small/x', 30), listAt('b', '/small/y', 20), listAt('c', '/small/y', 20)])
  assert.deepEqual(client?.reads?.prefixes, [
    { prefix: '/large/', requests: 0, bytes: 3_000_000, keysScanned: 0 },
    { prefix: '/small/', requests: 70, bytes: 0, keysScanned: 0 },
  ])
  assert.deepEqual([client.reads.hotKey?.key, client.reads.hotKey?.requests], ['/small/y', 40])
})
