import assert from 'node:assert/strict'
import { createHmac, generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { type JwtOptions, JwtTokens } from './jwt-tokens.ts'

const now = { monotonicMs: 0, wallMs: 1_700_000_000_000 }
const login = { user: 'ann', prefix: '', index: 7, revision: 3 }

interface KeyPair {
  readonly publicKey: Buffer
  readonly privateKey: Buffer
}

function pem({ publicKey, privateKey }: Record<'publicKey' | 'privateKey', KeyObject>): KeyPair {
  return {
    publicKey: Buffer.from(publicKey.export({ type: 'spki', format: 'pem' })),
    privateKey: Buffer.from(privateKey.export({ type: 'pkcs8', format: 'pem' })),
  }
}

const rsa = pem(generateKeyPairSync('rsa', { modulusLength: 2048 }))
const ec = (namedCurve: string) => pem(generateKeyPairSync('ec', { namedCurve }))
const ed = pem(generateKeyPairSync('ed25519'))
const secret = { publicKey: Buffer.alloc(0), privateKey: randomBytes(64) }

const families: readonly (readonly [string, KeyPair])[] = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((method) => [method, rsa] as const),
  ['ES256', ec('prime256v1')],
  ['ES384', ec('secp384r1')],
  ['ES512', ec('secp521r1')],
  ['EdDSA', ed],
  ...['HS256', 'HS384', 'HS512'].map((method) => [method, secret] as const),
]

function tokens(signMethod: string, keys: Partial<JwtOptions>): JwtTokens {
  return new JwtTokens({ signMethod, publicKey: undefined, privateKey: undefined, ttlSeconds: 60, ...keys })
}

for (const [method, keys] of families) {
  test(`${method}: a token carries the user, the auth revision and the expiry`, () => {
    const provider = tokens(method, keys)
    const token = provider.issue(login, now)
    assert.deepEqual(tokens(method, keys).identify(token, now), { username: 'ann', revision: 3 })
    const [header = '', payload = ''] = token.split('.').map((part) => Buffer.from(part, 'base64url').toString())
    assert.deepEqual(JSON.parse(header), { alg: method, typ: 'JWT' })
    assert.deepEqual(JSON.parse(payload), { username: 'ann', revision: 3, exp: 1_700_000_060 })

    const [head, body, signature = ''] = token.split('.')
    const changed = Buffer.from(signature, 'base64url')
    changed[5] = (changed[5] ?? 0) ^ 1
    assert.equal(provider.identify(`${head}.${body}.${changed.toString('base64url')}`, now), undefined)
    assert.equal(provider.identify(`${head}.${body}.`, now), undefined)
  })
}

test('an expired token is rejected, even if it was accepted before', () => {
  const provider = tokens('EdDSA', ed)
  const token = provider.issue(login, now)
  const late = { monotonicMs: 0, wallMs: now.wallMs + 60_000 }
  assert.ok(provider.identify(token, now) !== undefined)
  assert.equal(provider.identify(token, late), undefined)
  assert.equal(tokens('EdDSA', ed).identify(token, late), undefined)
  provider.expire(late)
  assert.equal(provider.identify(token, late), undefined)
})

test('a public key alone can verify but not sign', () => {
  const signer = tokens('ES256', ec('prime256v1'))
  assert.ok(signer.issue(login, now).length > 0)
  const checker = tokens('RS256', { publicKey: rsa.publicKey })
  assert.equal(checker.identify(tokens('RS256', rsa).issue(login, now), now)?.username, 'ann')
  assert.throws(() => checker.issue(login, now), /auth: token signing attempted with verify-only key/)
})

/** Builds a token with an arbitrary header and HMAC key, such as the public key used as a secret. */
function forged(header: unknown, payload: unknown, key: Buffer = secret.privateKey): string {
  const signed = [header, payload].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`
}

test('a token cannot choose its verification algorithm', () => {
  const payload = { username: 'root', revision: 9, exp: 1_800_000_000 }
  const provider = tokens('RS256', rsa)
  assert.equal(provider.identify(forged({ alg: 'HS256', typ: 'JWT' }, payload, rsa.publicKey), now), undefined)
  const unsigned = forged({ alg: 'none', typ: 'JWT' }, payload).replace(/[^.]*$/, '')
  assert.equal(provider.identify(unsigned, now), undefined)
  assert.equal(tokens('HS256', secret).identify(unsigned, now), undefined)
})

test('claims that are missing, of the wrong type or not yet valid are rejected', () => {
  const provider = tokens('HS256', secret)
  const header = { alg: 'HS256', typ: 'JWT' }
  const identify = (payload: unknown, head: unknown = header) => provider.identify(forged(head, payload), now)
  const good = { username: 'ann', revision: 3, exp: 1_800_000_000 }
  assert.equal(identify(good)?.username, 'ann')
  assert.equal(identify({ username: 'ann', revision: 3 })?.username, 'ann')
  for (const bad of [
    { ...good, username: 7 },
    { ...good, revision: '3' },
    { ...good, revision: -1 },
    { ...good, exp: 'never' },
    { ...good, nbf: 1_700_000_001 },
    { revision: 3, exp: 1_800_000_000 },
    [good],
    'text',
    null,
  ]) {
    assert.equal(identify(bad), undefined, JSON.stringify(bad))
  }
  assert.equal(identify(good, { ...header, crit: ['x'] }), undefined)
  for (const odd of ['', 'a', 'a.b', 'a.b.c.d', '..', '\u0000.\u0000.\u0000']) {
    assert.equal(provider.identify(odd, now), undefined, odd)
  }
})

test('unusable keys are rejected at startup', () => {
  const refused = (method: string, keys: Partial<JwtOptions>) => {
    try {
      tokens(method, keys)
    } catch (error) {
      return (error as Error).message
    }
    return 'accepted'
  }
  assert.equal(refused('RS256', {}), 'auth: missing key data')
  assert.equal(refused('HS256', { publicKey: Buffer.from('x') }), 'auth: missing key data')
  assert.equal(refused('RS256', ed), 'key is not a valid RSA private key')
  assert.equal(refused('EdDSA', { publicKey: rsa.publicKey }), 'key is not a valid Ed25519 public key')
  assert.match(refused('RS256', { privateKey: Buffer.from('no key') }), /^auth: the private key of --auth-token cannot/)
  const other = pem(generateKeyPairSync('ed25519'))
  const mixed = { publicKey: other.publicKey, privateKey: ed.privateKey }
  assert.equal(refused('EdDSA', mixed), "auth: public and private keys don't match")
  assert.match(refused('ES256', ec('secp384r1')), /ES256 needs a key on the curve prime256v1/)
})
