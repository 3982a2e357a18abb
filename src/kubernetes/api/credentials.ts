/**
 * The credentials of a context. `@kubernetes/client-node` supplies CAs, static credentials and auth providers. It ignores
 * `tokenFile`, and keeps an exec plugin's token even after a 401, so this module supplies the credentials
 * that rotate, by client-go's rules:
 *
 *  - A token file is read again after a minute.
 *  - An exec plugin's credential is cached until it expires. Concurrent requests share one run of the plugin.
 *  - A 401 response discards the cached credential.
 */
import { readFileSync } from 'node:fs'
import type { OutgoingHttpHeaders } from 'node:http'
import type { RequestOptions } from 'node:https'
import { KubeConfig } from '@kubernetes/client-node'
import type { Clock } from '../../platform/io/clock.ts'
import { readText } from '../../platform/io/text-file.ts'
import type { ClientCredentials } from '../../platform/tls/connect.ts'
import { type ExecConfig, type Person, runExecPlugin } from './exec-plugin.ts'
import type { KubeContext } from './kubeconfig.ts'

interface Credential {
  readonly token: string | undefined
  readonly certificate?: { readonly cert: string; readonly key: string }
  /** On the monotonic clock. */
  readonly expiresMs: number
}

export interface CredentialOptions {
  readonly person?: Person
  /** Replaces the library's auth provider. The token is cached like that of a token file. */
  readonly loadProviderToken?: (() => Promise<string>) | undefined
}

const tokenTtlMs = 60_000

export class KubeCredentials {
  readonly #config = new KubeConfig()
  readonly #context: KubeContext
  readonly #clock: Clock
  readonly #closed = new AbortController()
  /** Undefined if the credentials do not rotate, or the library rotates them. */
  readonly #load: (() => Promise<Credential>) | undefined
  #cached: Credential | undefined
  #loading: Promise<Credential> | undefined

  constructor(context: KubeContext, clock: Clock, { person, loadProviderToken }: CredentialOptions = {}) {
    const { cluster, tokenFile } = context
    const { exec, authProvider, ...user } = context.user
    this.#context = context
    this.#clock = clock
    if (tokenFile !== undefined) this.#load = async () => this.#readTokenFile(tokenFile)
    else if (exec && !user.token) this.#load = () => this.#runPlugin(exec, person)
    else if (loadProviderToken !== undefined)
      this.#load = async () => ({ token: await loadProviderToken(), expiresMs: clock.monotonicMs() + tokenTtlMs })
    // The library also builds an agent, which is not used. It rejects an http:// URL unless TLS verification is off.
    const { proxyUrl: _, ...withoutProxy } = cluster
    this.#config.loadFromClusterAndUser(
      { ...withoutProxy, skipTLSVerify: true },
      this.#load === undefined ? { ...user, authProvider } : user,
    )
  }

  /** Returns what the next request needs. Files are read again, because their certificates may have been renewed. */
  async current(): Promise<{ readonly tls: ClientCredentials; readonly headers: OutgoingHttpHeaders }> {
    const rotating = await this.#rotating()
    const options: RequestOptions = {}
    await this.#config.applyToHTTPSOptions(options)
    const { ca, cert, key } = options as ClientCredentials
    const { cluster, impersonation } = this.#context
    return {
      tls: { ca, cert, key, ...rotating?.certificate, insecureSkipVerify: cluster.skipTLSVerify },
      headers: {
        ...(options.auth && { Authorization: `Basic ${Buffer.from(options.auth).toString('base64')}` }),
        ...(options.headers as OutgoingHttpHeaders),
        ...(rotating?.token && { Authorization: `Bearer ${rotating.token}` }),
        ...impersonation,
      },
    }
  }

  /** Call this when the API server responds with 401. */
  discard(): void {
    this.#cached = undefined
  }

  /** Kills a plugin that is still running. */
  close(): void {
    this.#closed.abort()
  }

  async #rotating(): Promise<Credential | undefined> {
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
      return { token, expiresMs: this.#clock.monotonicMs() + tokenTtlMs }
    } catch (cause) {
      // The file may be in the middle of a rotation. Keep using the previous token until the API server rejects it.
      if (this.#cached !== undefined) return this.#cached
      throw new Error(`cannot read a token from ${path}`, { cause })
    }
  }

  async #runPlugin(config: ExecConfig, person: Person | undefined): Promise<Credential> {
    const status = await runExecPlugin(config, {
      directory: this.#context.directory,
      person,
      cluster: clusterInfo(this.#context),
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
function clusterInfo({ cluster, execExtension }: KubeContext): object {
  const { server, tlsServerName, skipTLSVerify, caData, caFile, proxyUrl } = cluster
  return {
    server,
    'tls-server-name': tlsServerName,
    'insecure-skip-tls-verify': skipTLSVerify,
    'certificate-authority-data': caFile ? readFileSync(caFile, 'base64') : caData,
    'proxy-url': proxyUrl,
    config: execExtension,
  }
}
