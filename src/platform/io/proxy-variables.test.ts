import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findProxyVariable, parseProxyUrl } from './proxy-variables.ts'

test("the server's scheme selects the variable, and upper case wins", () => {
  const variables = { HTTPS_PROXY: 'upper', https_proxy: 'lower', http_proxy: 'plain', ALL_PROXY: 'all' }
  assert.equal(findProxyVariable('https://a.example', variables), 'upper')
  assert.equal(findProxyVariable('https://a.example', { ...variables, HTTPS_PROXY: '' }), 'lower')
  assert.equal(findProxyVariable('http://a.example', variables), 'plain')
  assert.equal(findProxyVariable('https://a.example', { HTTP_PROXY: 'plain', ALL_PROXY: 'all' }), undefined)
})

test('loopback and NO_PROXY are exempt, as in Go', () => {
  const cases: readonly (readonly [host: string, noProxy: string, isExempt: boolean])[] = [
    ['localhost:6443', '', true],
    ['127.0.0.9', '', true],
    ['[::1]', '', true],
    ['a.example', '', false],
    ['a.example', 'b.example, *', true],
    ['a.example', 'A.example', true],
    ['api.a.example', 'a.example', true],
    ['data.example', 'a.example', false],
    ['a.example', '.a.example', false],
    ['api.a.example', '*.a.example', true],
    ['a.example', 'a.example:443', true],
    ['a.example:6443', 'a.example:443', false],
    ['10.1.2.3', '10.0.0.0/8', true],
    ['11.1.2.3', '10.0.0.0/8,10.0.0.0/99,::/0,2.3', false],
    ['10.1.2.3:6443', '10.1.2.3:6443', true],
    ['[fd00::1]', 'fd00:0::1', true],
    ['[fd00::1]:6443', '[fd00::1]:6443', true],
    ['[fd00::1]', 'fd00::/8', true],
  ]
  for (const [host, NO_PROXY, isExempt] of cases) {
    const proxy = findProxyVariable(`https://${host}`, { HTTPS_PROXY: 'proxy', NO_PROXY })
    assert.equal(proxy === undefined, isExempt, `${host} with ${NO_PROXY}`)
  }
})

test('a proxy without a scheme is an HTTP proxy, and an invalid one is not quoted', () => {
  assert.equal(parseProxyUrl('proxy:3128').href, 'http://proxy:3128/')
  for (const url of ['ftp://me:sesame@proxy', 'http://me:sesame@'])
    assert.throws(
      () => parseProxyUrl(url),
      ({ message }: Error) => message.includes('socks5://') && !message.includes('sesame'),
    )
})
