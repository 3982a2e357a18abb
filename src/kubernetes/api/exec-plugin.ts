/** Runs the credential plugin that a kubeconfig names in `users[].user.exec` (client.authentication.k8s.io). */
import { execFile } from 'node:child_process'
import { resolve, sep } from 'node:path'
import type { Writable } from 'node:stream'
import { promisify } from 'node:util'

export interface ExecConfig {
  readonly apiVersion?: string
  readonly command?: string
  readonly args?: readonly string[] | null
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null
  readonly provideClusterInfo?: boolean
}

export interface ExecOptions {
  /** The kubeconfig's directory: a command with a relative path is resolved against it. */
  readonly directory: string
  /** Passed to a plugin that sets `provideClusterInfo`. */
  readonly cluster: object
  readonly signal: AbortSignal
  /** Set if a person is present, who may take any time to log in. Otherwise the plugin has a minute. */
  readonly stderr?: Writable | undefined
}

/** The `status` of an ExecCredential. */
export interface ExecStatus {
  readonly token?: string
  readonly clientCertificateData?: string
  readonly clientKeyData?: string
  readonly expirationTimestamp?: string
}

const timeoutMs = 60_000

/** @throws Error that names the command, if it fails, hangs or prints no credential */
export async function runExecPlugin(config: ExecConfig, options: ExecOptions): Promise<ExecStatus> {
  const { apiVersion, command = '', args, env, provideClusterInfo } = config
  const spec = { interactive: false, ...(provideClusterInfo && { cluster: options.cluster }) }
  const variables = {
    ...process.env,
    ...Object.fromEntries(env?.map(({ name, value }) => [name, value]) ?? []),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
  }
  const program = command.includes(sep) ? resolve(options.directory, command) : command
  const failure = `the kubeconfig's credential plugin ${JSON.stringify(command)}`
  let output: string
  try {
    const running = promisify(execFile)(program, args ?? [], {
      env: variables,
      signal: options.signal,
      timeout: options.stderr === undefined ? timeoutMs : 0,
      killSignal: 'SIGKILL',
    })
    running.child.stdin?.end()
    if (options.stderr !== undefined) running.child.stderr?.pipe(options.stderr, { end: false })
    output = (await running).stdout
  } catch (cause) {
    throw new Error(`${failure} failed`, { cause })
  }
  const status = parseStatus(output)
  if (status?.token || (status?.clientCertificateData && status.clientKeyData)) return status
  throw new Error(`${failure} must print an ExecCredential in JSON, with a token or with a certificate and its key`)
}

function parseStatus(output: string): ExecStatus | undefined {
  try {
    return (JSON.parse(output) as { status?: ExecStatus } | null)?.status
  } catch {
    // The parser's message quotes its input, which may be a token, so the caller reports the failure without it.
    return undefined
  }
}
