/**
 * A Vault server on loopback, and the parts of its HTTP API that the test uses.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ConsumerProcess } from '../support/consumer-process.ts'
import { installations } from '../support/external-programs.ts'
import { freePorts } from '../support/free-port.ts'

/** The result of initializing a storage backend. Valid for every server that shares the backend. */
export interface VaultKeys {
  readonly keys: readonly string[]
  readonly root_token: string
}

export class VaultServer implements AsyncDisposable {
  readonly process: ConsumerProcess
  readonly #url: string
  #token = ''

  private constructor(process: ConsumerProcess, url: string) {
    this.process = process
    this.#url = url
  }

  /** Starts a sealed server without waiting for it. `storage` is the stanza of that name in Vault's configuration. */
  static async spawn(directory: string, storage: object): Promise<VaultServer> {
    const [address, clusterAddress] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
    const config = {
      storage,
      listener: { tcp: { address, cluster_address: clusterAddress, tls_disable: true } },
      api_addr: `http://${address}`,
      cluster_addr: `https://${clusterAddress}`,
      disable_mlock: true,
    }
    const file = join(directory, `vault-${address}.json`)
    await writeFile(file, JSON.stringify(config))
    const args = ['server', `-config=${file}`]
    const process = new ConsumerProcess(installations.vault.program('vault'), args, { cwd: directory })
    return new VaultServer(process, `http://${address}`)
  }

  async initialize(): Promise<VaultKeys> {
    await this.#listening()
    return this.request('sys/init', { secret_shares: 1, secret_threshold: 1 })
  }

  async unseal({ keys, root_token }: VaultKeys): Promise<void> {
    await this.#listening()
    await this.request('sys/unseal', { key: keys[0] })
    this.#token = root_token
  }

  /** Waits until the health check reports the role. */
  async hasRole(role: 'active' | 'standby'): Promise<void> {
    await this.process.until(`Vault is ${role}`, async () => {
      const health = await this.request<{ standby: boolean }>('sys/health?standbyok=true')
      return health.standby === (role === 'standby')
    })
  }

  /** Sends a POST if there is a body, otherwise a GET. @throws Error unless the status is 2xx */
  async request<T>(path: string, body?: object): Promise<T> {
    const response = await fetch(`${this.#url}/v1/${path}`, {
      headers: { 'X-Vault-Token': this.#token },
      ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`Vault responded to ${path} with ${response.status}: ${text}`)
    return JSON.parse(text === '' ? '{}' : text)
  }

  /** Like `request`, for a secrets engine: returns the `data` of the response. */
  async data<Field extends string>(path: string, body?: object): Promise<Record<Field, string>> {
    return (await this.request<{ data: Record<Field, string> }>(path, body)).data
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]()
  }

  async #listening(): Promise<void> {
    await this.process.until('Vault listens', () => this.request('sys/seal-status'))
  }
}
