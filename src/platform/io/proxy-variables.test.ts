import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findProxy } from './proxy-variables.ts'

const proxyOf = (url: string, environment: NodeJS.ProcessEnv) => findProxy(new URL(url), environment)?.href

test('each scheme has its own variable, in either case, and a bare address means http', () => {
  const environment = { HTTPS_PROXY: 'secure:1', https_proxy: 'other:2', http_proxy: 'socks5://plain:3' }
  assert.equal(proxyOf('https://s3.example', environment), 'http://secure:1/')
  assert.equal(proxyOf('http://s3.example', environment), 'socks5://plain:3')
  assert.equal(proxyOf('http://s3.example', { HTTPS_PROXY: 'secure:1' }), undefined)
})

test('an unusable value is named without its password', () => {
  assert.throws(() => proxyOf('https://s3.example', { HTTPS_PROXY: 'ftp://a:secret@proxy:21' }), {
    message: 'HTTPS_PROXY is proxy:21: want an http://, https:// or socks5:// URL',
  })
})

const rows = [
  ['', 'localhost', true],
  ['', '[::1]', true],
  ['*', 's3.example', true],
  ['other, Example', 's3.example', true],
  ['s3.example', 's3.example.', true],
  ['3.example', 's3.example', false],
  ['.s3.example', 's3.example', false],
  ['*.s3.example', 'bucket.s3.example', true],
  ['s3.example:443', 's3.example', true],
  ['s3.example:9000', 's3.example', false],
  ['192.0.2.0/24', '192.0.2.7', true],
  ['192.0.2.0/30,192.0.2.0/99,2.7', '192.0.2.7', false],
  ['192.0.2.0/24', 's3.example', false],
  ['2001:db8:0::1', '[2001:db8::1]', true],
  ['[2001:db8::1]:9000', '[2001:db8::1]:9000', true],
] as const
for (const [NO_PROXY, host, isDirect] of rows) {
  test(`with NO_PROXY="${NO_PROXY}", ${host} is reached ${isDirect ? 'directly' : 'through the proxy'}`, () => {
    assert.equal(proxyOf(`https://${host}`, { HTTPS_PROXY: 'proxy:1', NO_PROXY }) === undefined, isDirect)
  })
}
