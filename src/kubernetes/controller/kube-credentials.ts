/**
 * The API server's address and the controller's credentials, from a kubeconfig or from the pod's service account.
 *
 * `@kubernetes/client-node` parses the file and supplies CAs, static credentials, auth providers and proxies. Credentials that
 * rotate are handled here, by client-go's rules, because the library ignores `tokenFile` and runs an exec plugin for every
 * request unless its token has an expiry:
 *
 *  - A token file is read again after a minute.
 *  - An exec plugin's credential is cached until it expires. Concurrent requests share one run of the plugin.
 *  - A 401 response discards the cached credential.
 */
import { readFileSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { dirname, resolve } from 'node:path'
import { type Cluster, KubeConfig, loadYaml, type User } from '@kubernetes/client-node'
import type { Clock } from '../../platform/io/clock.ts'
import { type ExecConfig, runExecPlugin } from './exec-plugin.ts'

interface Credential {
  readonly token: string | undefined
  readonly certificate?: { readonly cert: string; readonly key: string }
  /** On the monotonic clock. */
  readonly expiresMs: number
}

const tokenFileTtlMs = 60_000

export class KubeCredentials {
  /** Without a trailing slash. */
  readonly server: string
  readonly usesProxy: boolean
  readonly #config = new KubeConfig()
  readonly #clock: Clock
  readonly #closed = new AbortController()
  /** Undefined if the credentials do not rotate, or the library rotates them. */
  readonly #load: (() => Promise<Credential>) | undefined
  #cached: Credential | undefined
  #loading: Promise<Credential> | undefined

  /** @param kubeconfig '' selects the pod's service account. @throws Error if the kubeconfig cannot be read */
  constructor(kubeconfig: string, clock: Clock) {
    this.#clock = clock
    const loaded = new KubeConfig()
    if (kubeconfig === '') loaded.loadFromCluster()
    else loaded.loadFromFile(kubeconfig)
    const cluster = loaded.getCurrentCluster()
    if (cluster === null) throw new Error(`${kubeconfig} names no cluster: set its current-context`)
    this.server = cluster.server.replace(/\/+$/, '')
    this.usesProxy = Boolean(cluster.proxyUrl)

    // The library applies the cluster's CA only if there is a user, so supply an anonymous one. It also rejects http://
    // URLs unless TLS verification is off.
    const { exec, ...user }: User = loaded.getCurrentUser() ?? { name: 'anonymous' }
    const skipTLSVerify = cluster.skipTLSVerify || this.server.startsWith('http:')
    this.#config.loadFromClusterAndUser({ ...cluster, skipTLSVerify }, kubeconfig === '' ? { name: user.name } : user)

    const tokenFile = kubeconfig === '' ? user.authProvider?.config?.tokenFile : findTokenFile(kubeconfig, user.name)
    if (tokenFile !== undefined) this.#load = async () => this.#readTokenFile(tokenFile)
    else if (exec && !user.token) this.#load = () => this.#runPlugin(exec, dirname(kubeconfig), cluster)
  }

  /**
   * Adds TLS settings and credentials to a request.
   * @returns a function to call if the API server responds to this request with 401
   */
  async authorize(options: RequestOptions): Promise<() => void> {
    const credential = await this.#current()
    // Set the certificate before the library runs, because the library copies the certificate into a proxy's agent.
    Object.assign(options, credential?.certificate)
    await this.#config.applyToHTTPSOptions(options)
    if (credential?.token) Object.assign(options.headers ?? {}, { Authorization: `Bearer ${credential.token}` })
    return () => {
      if (this.#cached === credential) this.#cached = undefined
    }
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
      const token = readFileSync(path, 'utf8').trim()
      if (token === '') throw new Error('the file is empty')
      return { token, expiresMs: this.#clock.monotonicMs() + tokenFileTtlMs }
    } catch (cause) {
      // The file may be in the middle of a rotation. Keep using the previous token until the API server rejects it.
      if (this.#cached !== undefined) return this.#cached
      throw new Error(`cannot read a token from ${path}`, { cause })
    }
  }

  async #runPlugin(config: ExecConfig, directory: string, cluster: Cluster): Promise<Credential> {
    const status = await runExecPlugin(config, {
      directory,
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

/** A relative path is resolved against the kubeconfig's directory. */
function findTokenFile(kubeconfig: string, userName: string): string | undefined {
  type Users = { users?: readonly { name: string; user?: { tokenFile?: string } }[] }
  const { users } = loadYaml<Users>(readFileSync(kubeconfig, 'utf8'))
  const path = users?.find(({ name }) => name === userName)?.user?.tokenFile
  return path ? resolve(dirname(kubeconfig), path) : undefined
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
