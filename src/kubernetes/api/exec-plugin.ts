/** Runs the credential plugin that a kubeconfig names in `users[].user.exec` (client.authentication.k8s.io). */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { resolve, sep } from 'node:path'
import type { Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { errorMessage } from '../../base/error-message.ts'
import { errorCode } from '../../platform/io/files.ts'

export interface ExecConfig {
  readonly apiVersion?: string
  readonly command?: string
  readonly args?: readonly string[] | null
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null
  readonly provideClusterInfo?: boolean
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always'
  readonly installHint?: string
}

/** The user of a command, who may take any time to log in. */
export interface Person {
  /** Receives what a plugin prints for the user, such as a prompt or the URL of a login page. */
  readonly stderr: Writable
  /** True if this process's stdin is a terminal. */
  readonly hasTerminal: boolean
  /** Makes sure that the plugin does not outlive the command. */
  adopt(child: ChildProcess): void
}

export interface ExecOptions {
  /** The kubeconfig's directory: a command with a relative path is resolved against it. */
  readonly directory: string
  /** Passed to a plugin that sets `provideClusterInfo`. */
  readonly cluster: object
  readonly signal: AbortSignal
  /** Without a person, the plugin has a minute. */
  readonly person: Person | undefined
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
  const { apiVersion, command = '', args, env, provideClusterInfo, interactiveMode, installHint } = config
  const { person, signal } = options
  const interactive = person?.hasTerminal === true && interactiveMode !== 'Never'
  const spec = { interactive, ...(provideClusterInfo && { cluster: options.cluster }) }
  const variables = {
    ...process.env,
    ...Object.fromEntries(env?.map(({ name, value }) => [name, value]) ?? []),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
  }
  const program = command.includes(sep) ? resolve(options.directory, command) : command
  const failure = `the kubeconfig's credential plugin ${JSON.stringify(command)}`
  const child = spawn(program, args ?? [], {
    env: variables,
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'pipe'],
    signal,
    timeout: person === undefined ? timeoutMs : 0,
    killSignal: 'SIGKILL',
  })
  person?.adopt(child)
  if (person !== undefined) child.stderr.pipe(person.stderr, { end: false })
  const [output, messages] = await Promise.all([
    text(child.stdout),
    person === undefined ? text(child.stderr) : '',
    // A descendant of a killed plugin may keep the pipes open.
    once(child, 'exit').then(() => child.killed && Promise.reject(new Error(`it ran for ${timeoutMs} ms`))),
  ]).catch((cause: unknown) => {
    const hint = errorCode(cause) === 'ENOENT' && installHint ? `\n${installHint}` : ''
    throw new Error(`${failure} failed: ${errorMessage(cause)}${hint}`, { cause })
  })
  if (child.exitCode !== 0)
    throw new Error(`${failure} failed with ${child.signalCode ?? `exit code ${child.exitCode}`}`, { cause: messages })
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
