import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClientInfo } from '../../generated/keelson/clients.ts'
import { mergeClients } from './merge-clients.ts'

function listOf(member: string, blockedSeconds: number | undefined, more = false) {
  const clients = blockedSeconds === undefined ? [] : [ClientInfo.create({ id: 'user:ann', blockedSeconds })]
  return { member, response: { clients, more } }
}

test('a blocked client is listed with the members that are known to have no block', () => {
  const others = [listOf('restarted', 0), listOf('joined', undefined), listOf('crowded', undefined, true)]
  const [blocked] = mergeClients([listOf('blocking', 60), ...others])
  assert.deepEqual([blocked?.blockedSeconds, blocked?.notBlockedOn], [60, ['joined', 'restarted']])
  assert.deepEqual(mergeClients(others)[0]?.notBlockedOn, [])
})
