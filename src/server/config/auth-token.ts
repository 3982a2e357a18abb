/**
 * Parsed `--auth-token`: `simple`, or `jwt` with options, for example
 * `jwt,pub-key=app.rsa.pub,priv-key=app.rsa,sign-method=RS512,ttl=10m`. An empty value disables tokens. As in etcd,
 * unknown options are ignored.
 */

import { durationRemedy, parseDuration } from '../../platform/command-line/go-values.ts'
import { invalidConfigError } from './config-error.ts'

export type AuthTokenConfig =
  | { readonly type: 'none' }
  | { readonly type: 'simple'; readonly ttlSeconds: number }
  | {
      readonly type: 'jwt'
      readonly signMethod: string
      /** Key file paths, or '' if not set. Without a private key, this member can only verify tokens. */
      readonly pubKey: string
      readonly privKey: string
      readonly ttlSeconds: number
    }

const signMethods = ['RS', 'PS', 'ES', 'HS'].flatMap((family) => [256, 384, 512].map((bits) => family + bits))

/** @throws ConfigError `auth: invalid auth options` */
export function parseAuthToken(text: string, simpleTtlSeconds: number): AuthTokenConfig {
  const [type, ...pairs] = text.split(',')
  const options = new Map(pairs.map(splitPair))
  if (options.size !== pairs.length) throw invalid()
  if (type === '') return { type: 'none' }
  if (type === 'simple') return { type, ttlSeconds: simpleTtlSeconds }
  if (type !== 'jwt') throw invalid()
  const signMethod = options.get('sign-method') ?? ''
  if (!signMethods.includes(signMethod) && signMethod !== 'EdDSA') throw invalid()
  const pubKey = options.get('pub-key') ?? ''
  const privKey = options.get('priv-key') ?? ''
  if (pubKey === '' && privKey === '') throw invalidConfigError('auth: missing key data')
  return { type, signMethod, pubKey, privKey, ttlSeconds: parseTtl(options.get('ttl') || '5m') }
}

const formRemedy = 'Use --auth-token=simple, or --auth-token=jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m.'

function splitPair(pair: string): [string, string] {
  const [name, value, ...more] = pair.split('=')
  if (name === undefined || value === undefined || more.length > 0) throw invalid()
  return [name, value]
}

function parseTtl(text: string): number {
  try {
    return parseDuration(text) / 1000
  } catch (cause) {
    throw invalid({ cause }, durationRemedy(text))
  }
}

function invalid(options?: ErrorOptions, remedy = formRemedy): Error {
  return invalidConfigError(`auth: invalid auth options\n${remedy}`, options)
}
