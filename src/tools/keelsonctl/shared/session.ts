/** A command's context: the client, the output format and the standard streams. */
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { type Readable, Writable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { errorMessage } from '../../../base/error-message.ts'
import type { Client, ClientOptions, TlsOptions } from '../../../client/index.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../generated/runtime/service.ts'
import { discoverEndpoints } from '../../../platform/command-line/discovery.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { escapeLines } from '../../../platform/command-line/go-text.ts'
import { findDescriptor, readInputFile, readInputStream } from '../../../platform/io/input-file.ts'
import { findPasswordProblem, passwordFileBytesMax } from '../../../platform/io/password-text.ts'
import { textLines } from '../../../platform/io/text-file.ts'
import { type CommandPrefixes, formatCommandPrefixes, qualifyCommands } from '../kubernetes/advice.ts'
import type { KubeNamespace } from '../kubernetes/namespace.ts'
import { createClient } from './create-client.ts'
import { type Deployment, findOwnMember } from './deployment.ts'
import { type GlobalValues, readGlobalTls } from './global-flags.ts'
import { formatJson, type Json } from './json.ts'
import type { MemberAccess } from './member-http.ts'
import { followPasswordFile } from './password-file.ts'
import { formatTable, type Table } from './table.ts'

const formats = ['simple', 'fields', 'json', 'protobuf', 'table'] as const
export type Format = (typeof formats)[number]

/** Text or raw bytes to write to stdout. */
export type OutputChunk = string | Uint8Array

/** A result in each output format that it supports. */
export interface Report {
  readonly simple: () => readonly OutputChunk[]
  readonly json: () => Json
  /** Lines of `"Name" : value`. If `hex` is true, ids are printed in hex. */
  readonly fields?: (hex: boolean) => string
  readonly table?: () => Table
  /** The response in wire format. */
  readonly protobuf?: () => Buffer
}

/** A command's standard streams. `process` satisfies this interface. */
export interface Streams {
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: Writable
  readonly stderr: Writable
}

export interface SessionFlags {
  readonly globals: GlobalValues
  /** The flags that were set on the command line or through the environment. */
  readonly given: ReadonlySet<string>
  /** The flags that were set on the command line. */
  readonly typed?: ReadonlySet<string>
  /** True if the command addresses a release on Kubernetes. */
  readonly usesKubernetes: boolean
  /** As the user types it, such as `kubectl keelson`. */
  readonly programName: string
}

/** A connection through the API server takes several more round trips than a direct one. */
const forwardedDialTimeoutMs = 10_000

const fileFlags = ['cacert', 'cert', 'key', 'password-file', 'kubeconfig'] as const
/** They select the cluster and the user, and hold no secret. */
const repeatedFlags = [
  ...(['endpoints', 'discovery-srv', 'discovery-srv-name', 'insecure-discovery', 'insecure-transport'] as const),
  ...(['insecure-skip-tls-verify', 'cacert', 'cert', 'key', 'user', 'password-file'] as const),
]

export class Session implements AsyncDisposable {
  readonly globals: GlobalValues
  readonly format: Format
  readonly environment: NodeJS.ProcessEnv
  readonly #streams: Streams
  readonly #flags: SessionFlags
  readonly #opened: Disposable[] = []
  #namespace: Promise<KubeNamespace> | undefined
  #openNamespace: KubeNamespace | undefined
  #deployment: Promise<Deployment | undefined> | undefined
  #access: Promise<MemberAccess> | undefined
  #clientOptions: Promise<ClientOptions> | undefined
  #client: Client | undefined
  #endpoints: Promise<readonly string[]> | undefined
  readonly #promptedPasswords = new Map<string, string>()
  #secretLines: AsyncIterator<string> | undefined
  /** Receives the results. */
  #stdout: Writable

  constructor(flags: SessionFlags, environment: NodeJS.ProcessEnv, streams: Streams) {
    const { globals } = flags
    const format = formats.find((name) => name === globals['write-out'])
    if (format === undefined)
      throw new Failure(ExitCode.BadFeature, `unsupported output format\nUse one of: ${formats.join(', ')}.`)
    this.globals = globals
    this.format = format
    this.environment = environment
    this.#streams = streams
    this.#stdout = streams.stdout
    this.#flags = flags
  }

  get usesKubernetes(): boolean {
    return this.#flags.usesKubernetes
  }

  /** The namespace that the flags for Kubernetes select. */
  namespace(): Promise<KubeNamespace> {
    this.#namespace ??= import('../kubernetes/namespace.ts').then(async ({ KubeNamespace }) => {
      this.#openNamespace = await KubeNamespace.open(this.globals, this.environment, this.#streams)
      return this.#openNamespace
    })
    return this.#namespace
  }

  /** The start of a command that addresses the same release as this one. */
  commandPrefixes({ name: namespace, context }: KubeNamespace, release = this.globals.release): CommandPrefixes {
    return formatCommandPrefixes({ ...this.globals, namespace, context, release }, this.#flags.programName)
  }

  /** On Kubernetes, makes the commands that a message advises address the same release as this one. */
  qualify(message: string): string {
    const namespace = this.#openNamespace
    return namespace === undefined ? message : qualifyCommands(message, this.commandPrefixes(namespace))
  }

  /** The flags with which an advised command reaches the same cluster as the same user. It prompts for a password again. */
  connectionFlags(): string[] {
    const values = { ...this.globals, user: this.globals.user.replace(/:.*/s, '') }
    return repeatedFlags.filter((name) => this.#flags.typed?.has(name)).map((name) => `--${name}=${values[name]}`)
  }

  /** Undefined if the flags alone describe the cluster. */
  deployment(): Promise<Deployment | undefined> {
    this.#deployment ??= this.#findDeployment()
    return this.#deployment
  }

  async #findDeployment(): Promise<Deployment | undefined> {
    const { globals, given, usesKubernetes } = this.#flags
    const isDiscovered = globals['discovery-srv'] !== ''
    if (!usesKubernetes) return given.has('endpoints') || isDiscovered ? undefined : findOwnMember(this.environment)
    if (isDiscovered) throw badArguments('--discovery-srv cannot be combined with a release on Kubernetes')
    const { findRelease } = await import('../kubernetes/release.ts')
    const endpoints = given.has('endpoints') ? globals.endpoints : undefined
    return this.#keep(await findRelease(await this.namespace(), { ...globals, endpoints }))
  }

  #keep<T extends Disposable>(resource: T): T {
    this.#opened.push(resource)
    return resource
  }

  /** The endpoints of the deployment, from `--discovery-srv`, or else from `--endpoints`. Throws if there are none. */
  endpoints(): Promise<readonly string[]> {
    this.#endpoints ??= this.#findEndpoints()
    return this.#endpoints
  }

  async #findEndpoints(): Promise<readonly string[]> {
    const { globals } = this
    const deployment = await this.deployment()
    if (deployment !== undefined) return deployment.endpoints
    const found = await discoverEndpoints(
      {
        domain: globals['discovery-srv'],
        name: globals['discovery-srv-name'],
        insecure: globals['insecure-discovery'],
      },
      (line) => this.printStderr(line),
    )
    const endpoints = found.length > 0 ? found : globals.endpoints
    if (endpoints.length === 0) throw new Failure(ExitCode.BadConnection, 'etcdclient: no available endpoints')
    return endpoints
  }

  /** The shared client, created on first use. */
  async client(): Promise<Client> {
    this.#client ??= await this.connect()
    return this.#client
  }

  /** Sends one request with the shared client. */
  async call<M extends MethodDefinition>(method: M, request: RequestInitOf<M>): Promise<ResponseOf<M>> {
    return (await this.client()).call(method, request)
  }

  /** Creates a client with its own connections. The caller must close it. */
  async connect(): Promise<Client> {
    return createClient(await this.clientOptions())
  }

  /** The options of a client for the given endpoints. */
  clientOptions(): Promise<ClientOptions> {
    this.#clientOptions ??= this.#readClientOptions()
    return this.#clientOptions
  }

  async #readClientOptions(): Promise<ClientOptions> {
    const { globals } = this
    const token = globals['auth-jwt-token']
    const deployment = await this.deployment()
    const endpoints = deployment?.servingEndpoints ?? (await this.endpoints())
    const options = { ...this.connection, ...(await this.access()), endpoints }
    if (token !== '') return { ...options, token }
    // A certificate can identify the user too, and `--user ''` asks for no login.
    const hasOwnIdentity = this.#flags.given.has('user') || globals.cert !== ''
    const usesDeployment = deployment !== undefined && !hasOwnIdentity
    const { password, 'password-file': file } = globals
    if (usesDeployment && password === '' && file === '') return { ...options, credentials: await deployment.login() }
    const user = usesDeployment ? 'root' : globals.user
    return {
      ...options,
      credentials:
        file === ''
          ? await this.credentials(user, password)
          : followPasswordFile(user, file, (line) => this.printStderr(line)),
    }
  }

  /** How to connect to a member, also without a client. */
  access(): Promise<MemberAccess> {
    this.#access ??= this.deployment().then(async (deployment) => {
      const given = readGlobalTls(this.globals)
      const found = this.globals.cacert === '' ? await deployment?.tls() : undefined
      const tls = given && found ? mergeTls(given, found) : (given ?? found)
      return { tls, resolveAddress: deployment?.resolveAddress }
    })
    return this.#access
  }

  /** The timeouts and size limits from the global flags, without endpoints, TLS settings or credentials. */
  get connection(): Omit<ClientOptions, 'endpoints'> {
    const { globals, given, usesKubernetes } = this.#flags
    return {
      dialTimeoutMs: usesKubernetes && !given.has('dial-timeout') ? forwardedDialTimeoutMs : globals['dial-timeout'],
      requestTimeoutMs: globals['command-timeout'],
      keepAliveMs: globals['keepalive-time'],
      keepAliveTimeoutMs: globals['keepalive-timeout'],
      requestBytesMax: globals['max-request-bytes'] || undefined,
      responseBytesMax: globals['max-recv-bytes'] || undefined,
    }
  }

  /**
   * Parses `name[:password]`, prompting once if no password is given. Returns undefined if the name or password is
   * empty, which etcd's client also treats as no login.
   */
  async credentials(user: string, password: string, prompt = 'Password: '): Promise<ClientOptions['credentials']> {
    const login = await this.#login(user, password, prompt)
    return login.user === '' || login.password === '' ? undefined : login
  }

  async #login(user: string, password: string, prompt: string): Promise<{ user: string; password: string }> {
    if (user === '' || password !== '') return { user, password }
    const colon = user.indexOf(':')
    if (colon >= 0) return { user: user.slice(0, colon), password: user.slice(colon + 1) }
    const entered = this.#promptedPasswords.get(prompt + user) ?? (await this.promptSecret(prompt))
    this.#promptedPasswords.set(prompt + user, entered)
    return { user, password: entered }
  }

  /** Rejects output formats that a command does not support. Call it before doing any work. */
  rejectFormats(...unsupported: readonly Format[]): void {
    if (unsupported.includes(this.format)) {
      throw new Failure(ExitCode.BadFeature, `${this.format} not supported as output format`)
    }
  }

  async print(report: Report): Promise<void> {
    switch (this.format) {
      case 'simple':
        return this.out(...report.simple())
      case 'json':
        return this.printResult(report.json())
      case 'fields':
        if (report.fields !== undefined) return this.out(report.fields(this.globals.hex))
        break
      case 'table':
        if (report.table !== undefined) return this.out(formatTable(report.table()))
        break
      case 'protobuf':
        if (report.protobuf !== undefined) return this.out(report.protobuf())
    }
    this.rejectFormats(this.format)
  }

  /** Prints one line of JSON with `-w json`, and `text` in every other format. A command that has reported its steps needs no text. */
  printResult(json: Json, ...text: readonly OutputChunk[]): Promise<void> {
    return this.format === 'json' ? this.outVerbatim(`${formatJson(json)}\n`) : this.out(...text)
  }

  /** Writes to stdout. With `-w json`, stdout is reserved for JSON, so previews, prompts and steps go to stderr. */
  out(...chunks: readonly OutputChunk[]): Promise<void> {
    return write(this.format === 'json' ? this.#streams.stderr : this.#stdout, chunks)
  }

  /** Writes to stdout in every format. For a document, such as a help text or an exported file. */
  outVerbatim(...chunks: readonly OutputChunk[]): Promise<void> {
    return write(this.#stdout, chunks)
  }

  /** Sends all later output to stderr, in every format. For a command that streams a snapshot. */
  printOnlyToStderr(): void {
    this.#stdout = this.#streams.stderr
  }

  printStderr(line: string): void {
    this.#streams.stderr.write(`${escapeLines(this.qualify(line))}\n`)
  }

  /** @throws Failure if a flag also reads stdin, because one of the two readers would get nothing */
  get stdin(): Streams['stdin'] {
    const { stdin } = this.#streams
    const flag = fileFlags.find((name) => findDescriptor(this.globals[name]) === 0)
    if (flag !== undefined && stdin.isTTY !== true)
      throw badArguments(`--${flag} and the command cannot both read stdin: give --${flag} a file, or <(COMMAND)`)
    return stdin
  }

  /** Prompts on stderr and reads one line. Returns '' unless stdin is a terminal, and once `signal` aborts. */
  async prompt(prompt: string, signal: AbortSignal): Promise<string> {
    const { stdin, stderr } = this.#streams
    if (stdin.isTTY !== true) return ''
    stderr.write(prompt)
    for await (const line of createInterface({ input: stdin, terminal: false, signal })) return line
    return ''
  }

  readStdin(): Promise<Buffer> {
    return buffer(this.stdin)
  }

  /** Reads a file or a pipe, or stdin for `-`. */
  async readInput(path: string, bytesMax: number): Promise<Buffer> {
    return path === '-' || findDescriptor(path) === 0
      ? readInputStream(this.stdin, bytesMax)
      : readInputFile(path, bytesMax)
  }

  stdinLines(): AsyncIterable<string> {
    return readInputLines(this.stdin)
  }

  /** Prompts on stderr and reads one line from stdin without echo. */
  async promptSecret(prompt: string): Promise<string> {
    const { stdin, stderr } = this.#streams
    // Disable echo before printing the prompt.
    this.#secretLines ??= secretLines(this.stdin)
    stderr.write(prompt)
    const { value, done } = await this.#secretLines.next()
    if (prompt !== '' && stdin.isTTY === true) stderr.write('\n')
    if (done === true) return ''
    if (value.includes('\ufffd')) throw new Error('the input is not valid UTF-8: set the terminal to UTF-8')
    if (value.includes('\0')) throw new Failure(ExitCode.InvalidInput, `the password ${findPasswordProblem(value)}`)
    return value
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client?.close()
    for (const resource of this.#opened.toReversed()) resource[Symbol.dispose]()
    await this.#openNamespace?.[Symbol.asyncDispose]()
  }
}

/** Respects backpressure. */
/** Waits while the stream is full. Rejects if the write fails at once, as on a full disk. */
export async function write(stream: Writable, chunks: readonly OutputChunk[]): Promise<void> {
  if (chunks.length === 0) return
  const bytes = Buffer.concat(chunks.map((chunk) => (typeof chunk === 'string' ? Buffer.from(chunk) : chunk)))
  if (!stream.write(bytes)) await once(stream, 'drain')
}

/** Adds a deployment's CA to the flags, and its certificate unless the flags name one. Both sources may follow files. */
function mergeTls(given: TlsOptions, found: TlsOptions): TlsOptions {
  const identity = given.cert === undefined ? found : given
  return {
    get ca() {
      return found.ca
    },
    get cert() {
      return identity.cert
    },
    get key() {
      return identity.key
    },
    insecureSkipVerify: given.insecureSkipVerify,
  }
}

async function* readInputLines(input: Streams['stdin'], lineBytesMax?: number): AsyncGenerator<string> {
  try {
    yield* textLines(input, lineBytesMax)
  } catch (cause) {
    throw new Failure(ExitCode.InvalidInput, errorMessage(cause), { cause })
  }
}

/** Reads lines from stdin, with echo disabled on a terminal. */
function secretLines(input: Streams['stdin']): AsyncIterator<string> {
  if (input.isTTY !== true) return readInputLines(input, passwordFileBytesMax)
  const discardOutput = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input, output: discardOutput, terminal: true })
  // In raw mode, the terminal delivers Ctrl-C as a character instead of a signal.
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'))
  return lines[Symbol.asyncIterator]()
}
