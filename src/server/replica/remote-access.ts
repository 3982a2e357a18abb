/** The client options with which a member connects to the remote cluster. */
import type { ClientOptions } from '../../client/options.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { watchClientFiles } from '../../platform/tls/client-files.ts'
import { hardMaxRequestBytes } from '../../resources/request-size.ts'
import type { RemoteAccess } from '../config/follow.ts'

/** @throws Error that names the flag of an unusable TLS file */
export function readClientOptions(
  { tlsFiles, credentials }: RemoteAccess,
  log: Logger,
): Omit<ClientOptions, 'endpoints'> {
  const tls =
    tlsFiles &&
    watchClientFiles({
      ca: { flag: '--follow-cacert', path: tlsFiles.ca ?? '' },
      cert: { flag: '--follow-cert', path: tlsFiles.cert ?? '' },
      key: { flag: '--follow-key', path: tlsFiles.key ?? '' },
      log,
    })
  // The remote cluster enforces its own limit on the size of requests.
  return { tls, credentials, requestBytesMax: hardMaxRequestBytes }
}
