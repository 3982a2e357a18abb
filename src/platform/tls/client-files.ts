/** The CA, certificate and key with which a program connects to a cluster, kept up to date with their files. */
import { errorMessage } from '../../base/error-message.ts'
import { contextOptions } from './context.ts'
import { checkKeyPair, parsePemFile } from './pem-files.ts'
import { type NamedFile, type ReloadLog, WatchedFiles } from './watched-files.ts'

export interface ClientPems {
  readonly ca: Buffer | undefined
  readonly cert: Buffer | undefined
  readonly key: Buffer | undefined
}

/** An empty path means no file. */
export interface ClientFiles extends Readonly<Record<keyof ClientPems, NamedFile>> {
  readonly insecureSkipVerify?: boolean | undefined
  /** By default, unusable files cause a process warning. */
  readonly log?: ReloadLog | undefined
  /** Throws to reject the contents of the files, at the start and after each change. */
  readonly check?: ((pems: ClientPems) => void) | undefined
}

const processWarnings: ReloadLog = {
  info: () => {},
  warn: (message, { error }) => process.emitWarning(`${message}: ${errorMessage(error)}`, 'KeelsonWarning'),
}

/**
 * Returns TLS options whose properties hold the latest usable contents of the files. Read them for each connection.
 * @throws Error that names the flag and the unusable file
 */
export function watchClientFiles(options: ClientFiles): ClientPems & Pick<ClientFiles, 'insecureSkipVerify'> {
  const files = [options.ca, options.cert, options.key].filter(({ path }) => path !== '')
  const watched = new WatchedFiles({
    files,
    build: (contents) => parsePems(options, (file) => contents[files.indexOf(file)]),
    log: options.log ?? processWarnings,
  })
  // Synchronous reads share one version, so that a renewal between two of them cannot pair a new key with an old certificate.
  let pinned: ClientPems | undefined
  const current = (): ClientPems => {
    if (pinned !== undefined) return pinned
    pinned = watched.current
    queueMicrotask(() => {
      pinned = undefined
    })
    return pinned
  }
  return {
    get ca() {
      return current().ca
    },
    get cert() {
      return current().cert
    },
    get key() {
      return current().key
    },
    insecureSkipVerify: options.insecureSkipVerify,
  }
}

function parsePems({ ca, cert, key, check }: ClientFiles, read: (file: NamedFile) => Buffer | undefined): ClientPems {
  const pems = {
    ca: parsePemFile(ca, read(ca), 'certificate'),
    cert: parsePemFile(cert, read(cert), 'certificate'),
    key: parsePemFile(key, read(key), 'private key'),
  }
  if (pems.cert && pems.key) checkKeyPair(cert, key, { ...contextOptions(), ...pems })
  check?.(pems)
  return pems
}
