/** The client options with which a member connects to the remote cluster. */
import { createSecureContext } from 'node:tls'
import { errorMessage } from '../../base/error-message.ts'
import { readTlsFiles, type TlsOptions } from '../../client/endpoint.ts'
import type { ClientOptions } from '../../client/options.ts'
import { hardMaxRequestBytes } from '../../resources/request-size.ts'
import type { RemoteAccess } from '../config/follow.ts'

/** Reads the TLS files on each call. @throws Error that names their flags */
export function readClientOptions(access: RemoteAccess): Omit<ClientOptions, 'endpoints'> {
  // The remote cluster enforces its own limit on the size of requests.
  return { tls: readTls(access), credentials: access.credentials, requestBytesMax: hardMaxRequestBytes }
}

function readTls({ tlsFiles }: RemoteAccess): TlsOptions | undefined {
  if (tlsFiles === undefined) return undefined
  try {
    const tls = readTlsFiles(tlsFiles)
    // The transport would reject a bad key pair too, but without naming the files.
    createSecureContext({ cert: tls.cert, key: tls.key })
    return tls
  } catch (error) {
    const flags = Object.entries({ cacert: tlsFiles.ca, cert: tlsFiles.cert, key: tlsFiles.key })
      .filter(([, path]) => path !== undefined)
      .map(([name, path]) => `--follow-${name}=${path}`)
    throw new Error(`cannot load the TLS files (${errorMessage(error)}): check ${flags.join(' ')}`)
  }
}
