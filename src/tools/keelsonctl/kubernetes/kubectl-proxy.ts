/**
 * Lets `kubectl proxy` connect and log in. One process serves the whole command, so a credential plugin prompts once.
 *
 * It also carries the tunnels to the pods. `kubectl port-forward` would log in once for each member, need the permission to get
 * pods, and listen on a port that every local user can reach.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { stripBrackets } from '../../../base/address.ts'
import type { ApiAccess, ApiRoute } from '../../../kubernetes/api/api-server.ts'
import { keepAliveOptions } from '../../../kubernetes/api/direct-route.ts'
import type { Person } from '../../../kubernetes/api/exec-plugin.ts'
import { Agent } from '../../../platform/io/node-http.ts'
import { withDialer } from '../../../platform/tls/proxy-tunnel.ts'
import type { Kubectl } from './kubectl.ts'
import type { Workspace } from './workspace.ts'

/** The proxy's own log repeats the errors of its responses, and reports each closed tunnel. */
const ownLogLine = /^[IWE]\d{4} [\d:.]+ +\d+ (?:proxy|proxy_server|upgradeaware)\.go:\d+\] .*\n/gm

export class KubectlProxy implements ApiRoute {
  readonly baseUrl: string
  readonly #kubectl: Kubectl
  readonly #workspace: Workspace
  readonly #person: Person
  readonly #agent = withDialer(new Agent(keepAliveOptions), async () => {
    const socket = connect(await this.start())
    await once(socket, 'connect')
    return socket
  })
  /** Undefined while no kubectl runs. */
  #socketPath: Promise<string> | undefined
  #isClosed = false

  constructor(kubectl: Kubectl, workspace: Workspace, person: Person) {
    // Requests carry the server's path themselves, so that kubectl needs no --append-server-path, which old releases lack.
    this.baseUrl = `http://localhost${new URL(kubectl.context.cluster.server).pathname.replace(/\/$/, '')}`
    this.#kubectl = kubectl
    this.#workspace = workspace
    this.#person = person
  }

  /**
   * Returns the proxy's socket. Starts kubectl again if it has exited, because a command that cleans up after a SIGTERM to its
   * process group still needs the API server.
   */
  async start(): Promise<string> {
    if (this.#isClosed) throw new Error('the command has finished')
    this.#socketPath ??= this.#spawn()
    return this.#socketPath
  }

  async access(): Promise<ApiAccess> {
    return { agent: this.#agent, headers: {} }
  }

  /** kubectl reports a failed connection or login in plain text, and the API server's errors are JSON. */
  inspectFailure({ statusCode, headers }: IncomingMessage, body: string): Error | undefined {
    return statusCode === 500 && headers['content-type']?.startsWith('text/plain') ? new Error(body.trim()) : undefined
  }

  /** The workspace terminates kubectl. */
  close(): void {
    this.#isClosed = true
    this.#agent.destroy()
  }

  #spawn(): Promise<string> {
    const { program, environment, context } = this.#kubectl
    const path = this.#workspace.newSocketPath()
    const { server, caData, caFile, tlsServerName, skipTLSVerify } = context.cluster
    // Without any TLS setting, kubectl would open tunnels without verifying the server's certificate.
    const hasTlsSetting = Boolean(caData || caFile || tlsServerName || skipTLSVerify)
    const args = [
      'proxy',
      ...this.#kubectl.selectContext(),
      ...(hasTlsSetting ? [] : [`--tls-server-name=${stripBrackets(new URL(server).hostname)}`]),
      `--unix-socket=${path}`,
      // The filter protects a TCP port from web pages. It rejects exec, and any pod whose name makes a path look like it.
      '--disable-filter',
    ]
    // Only a credential plugin gets the terminal. For a user without credentials, kubectl would prompt on its stdout.
    const stdin = this.#person.hasTerminal && context.user.exec ? 'inherit' : 'ignore'
    // Ctrl-C reaches the whole process group, and the command needs kubectl to clean up.
    const child = spawn('/bin/sh', ['-c', 'trap "" INT; exec "$@"', 'sh', program, ...args], {
      env: environment,
      stdio: [stdin, 'pipe', 'pipe'],
    })
    this.#workspace.adopt(child)
    child.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => this.#person.stderr.write(text.replace(ownLogLine, '')))
    return new Promise((resolve, reject) => {
      const onGone = (error: Error): void => {
        this.#socketPath = undefined
        reject(error)
      }
      let output = ''
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        output += text
        if (output.includes(path)) resolve(path)
      })
      child.on('error', onGone)
      child.on('exit', (code, signal) => onGone(new Error(`kubectl proxy exited with ${signal ?? `code ${code}`}`)))
    })
  }
}
