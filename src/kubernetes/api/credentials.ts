/**
 * Configures `@kubernetes/client-node` for a context. The library supplies CAs, static credentials, auth providers and proxies.
 * It ignores `tokenFile`, and runs an exec plugin for every request unless its token has an expiry, so a custom authenticator
 * supplies the credentials that rotate, by client-go's rules:
 *
 *  - A token file is read again after a minute.
 *  - An exec plugin's credential is cached until it expires. Concurrent requests share one run of the plugin.
 *  - A 401 response discards the cached credential.
 */
import { readFileSync } from 'node:fs'
import { type Cluster, KubeConfig } from '@kubernetes/client-node'
import type { Clock } from '../../platform/io/clock.ts'
import { readText } from '../../platform/io/text-file.ts'
import { type ExecConfig, type ExecOptions, runExecPlugin } from './exec-plugin.ts'
import type { KubeContext } from './kubeconfig.ts'

interface Credential {
  readonly token: string | undefined
  readonly certificate?: { readonly cert: string; readonly key: string }
  /** On the monotonic clock. */
  readonly expiresMs: number
}

const tokenFileTtlMs = 60_000

export class KubeCredentials {
  /** For the library's clients. */
  readonly config = new KubeConfig()
  /** Without a trailing slash. */
  readonly server: string
  readonly usesProxy: boolean
  readonly #clock: Clock
  readonly #closed = new AbortController()
  /** Undefined if the credentials do not rotate, or the library rotates them. */
  readonly #load: (() => Promise<Credential>) | undefined
  #cached: Credential | undefined
  #loading: Promise<Credential> | undefined

  /** @param stderr receives what a plugin prints for the user, such as the URL of a login page */
  constructor(context: KubeContext, clock: Clock, stderr?: ExecOptions['stderr']) {
    const { cluster, tokenFile, directory } = context
    const { exec, ...user } = context.user
    this.#clock = clock
    this.server = cluster.server.replace(/\/+$/, '')
    this.usesProxy = Boolean(cluster.proxyUrl)
    if (tokenFile !== undefined) this.#load = async () => this.#readTokenFile(tokenFile)
    else if (exec && !user.token) this.#load = () => this.#runPlugin(exec, cluster, { directory, stderr })

    // The library rejects http:// URLs unless TLS verification is off, and prefers a static token to an authenticator's.
    const skipTLSVerify = cluster.skipTLSVerify || this.server.startsWith('http:')
    const { token: _, ...withoutToken } = user
    this.config.loadFromClusterAndUser(
      { ...cluster, server: this.server, skipTLSVerify },
      tokenFile ? withoutToken : user,
    )
    this.config.addAuthenticator({
      isAuthProvider: () => this.#load !== undefined,
      applyAuthentication: async (_user, options) => {
        const credential = await this.#current()
        Object.assign(options, credential?.certificate)
        if (credential?.token) Object.assign(options.headers ?? {}, { Authorization: `Bearer ${credential.token}` })
      },
    })
  }

  /** Call this when the API server responds with 401. */
  discard(): void {
    this.#cached = undefined
  }

  /** Kills a plugin that is still running. */
  close(): void {
    this.#closed.abort()
  }

  async #current(): Promise<Credential | undefined> {
    if (this.#load === undefined) return undefined
    if (this.#cached !== undefined && this.#clock.monotonicMs() < this.#cached.expiresMs) return this.#cached
    this.#loading ??= this.#load().finally(() => {
      this.#loading = undefined
    })
    this.#cached = await this.#loading
    return this.#cached
  }

  #readTokenFile(path: string): Credential {
    try {
      const token = readText(path).trim()
      if (token === '') throw new Error('the file is empty')
      return { token, expiresMs: this.#clock.monotonicMs() + tokenFileTtlMs }
    } catch (cause) {
      // The file may be in the middle of a rotation. Keep using the previous token until the API server rejects it.
      if (this.#cached !== undefined) return this.#cached
      throw new Error(`cannot read a token from ${path}`, { cause })
    }
  }

  async #runPlugin(
    config: ExecConfig,
    cluster: Cluster,
    options: Pick<ExecOptions, 'directory' | 'stderr'>,
  ): Promise<Credential> {
    const status = await runExecPlugin(config, {
      ...options,
      cluster: clusterInfo(cluster),
      signal: this.#closed.signal,
    })
    const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp } = status
    const ttlMs = expirationTimestamp
      ? Date.parse(expirationTimestamp) - this.#clock.wallMs()
      : Number.POSITIVE_INFINITY
    return { token, ...(cert && key && { certificate: { cert, key } }), expiresMs: this.#clock.monotonicMs() + ttlMs }
  }
}

/** The `spec.cluster` of an ExecCredential. */
function clusterInfo({ server, tlsServerName, skipTLSVerify, caData, caFile, proxyUrl }: Cluster): object {
  return {
    server,
    'tls-server-name': tlsServerName,
    'insecure-skip-tls-verify': skipTLSVerify,
    'certificate-authority-data': caFile ? readFileSync(caFile, 'base64') : caData,
    'proxy-url': proxyUrl,
  }
}
