/**
 * Builds the non-replicated parts of authentication from the flags: the token provider and the password hashing
 * threads.
 */
import type { Entropy } from '../../platform/io/entropy.ts'
import { readInputFile } from '../../platform/io/input-file.ts'
import { PasswordThreads } from '../../platform/io/passwords.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { normalizePem } from '../../platform/tls/pem.ts'
import { JwtTokens } from '../../state/auth/jwt-tokens.ts'
import { SimpleTokens } from '../../state/auth/simple-tokens.ts'
import { noTokens, type TokenProvider } from '../../state/auth/tokens.ts'
import type { AuthTokenConfig } from '../config/auth-token.ts'
import type { Config } from '../config/config.ts'
import type { AccessConfig } from '../member/access/access.ts'
import { limits } from '../member/limits.ts'

/** @throws Error that names the unusable key */
export async function loadAccessConfig(config: Config, entropy: Entropy, logger: Logger): Promise<AccessConfig> {
  return {
    tokens: openTokens(config.authToken, entropy, logger),
    passwords: new PasswordThreads({ cost: config.bcryptCost, waitingMax: limits.passwords.bound, logger }),
    clientCertAuth: config.clientTls.clientCertAuth,
  }
}

function openTokens(config: AuthTokenConfig, entropy: Entropy, logger: Logger): TokenProvider {
  switch (config.type) {
    case 'none':
      return noTokens
    case 'simple':
      logger.warn('simple token is not cryptographically signed')
      return new SimpleTokens(config.ttlSeconds, (limit) => entropy.below(limit))
    case 'jwt':
      return new JwtTokens({
        signMethod: config.signMethod,
        publicKey: readPemKey('pub-key', config.pubKey),
        // The secret of an HMAC is the file's exact bytes.
        privateKey: (config.signMethod.startsWith('HS') ? readKey : readPemKey)('priv-key', config.privKey),
        ttlSeconds: config.ttlSeconds,
      })
  }
}

function readPemKey(option: string, path: string): Buffer | undefined {
  return readKey(option, path, normalizePem)
}

function readKey(option: string, path: string, parse = (file: Buffer): Buffer => file): Buffer | undefined {
  if (path === '') return undefined
  try {
    return parse(readInputFile(path))
  } catch (cause) {
    throw new Error(`auth: invalid auth options: ${option} of --auth-token: ${String(cause)}`, { cause })
  }
}
