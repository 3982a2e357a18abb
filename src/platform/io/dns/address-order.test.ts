import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { addressAttemptMs, orderAddresses, trackAddressTimeouts } from './address-order.ts'

test('the address that timed out most recently is dialed last', () => {
  const first = '192.0.2.1'
  const second = '2001:db8::1'
  const third = '192.0.2.2'
  const socket = new Socket()
  trackAddressTimeouts(socket)
  assert.deepEqual(orderAddresses([first, second, third]), [first, second, third])
  for (const address of [first, second, first]) socket.emit('connectionAttemptTimeout', address)
  assert.deepEqual(orderAddresses([first, second, third]), [third, second, first])
})

test("every connection of Keelson's programs waits for a slow handshake, including those of libraries", () => {
  const defaults = new URL('../../process/process-defaults.ts', import.meta.url)
  const script = `await import('${defaults}'); console.log(net.getDefaultAutoSelectFamilyAttemptTimeout())`
  const args = ['--input-type=module', '--eval', `import net from 'node:net'; ${script}`]
  assert.equal(
    Number(execFileSync(process.execPath, args, { encoding: 'utf8', env: { NO_COLOR: '1' } })),
    addressAttemptMs,
  )
})
