/** Runs SeaweedFS, a real S3 server that checks signatures and implements versioning and Object Lock. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CreateBucketCommand, ListBucketsCommand, S3Client } from '@aws-sdk/client-s3'
import { eventuallyWhileRunning } from './eventually.ts'
import { installations } from './external-programs.ts'
import { freePorts } from './free-port.ts'
import { LoggedProcess, shortLogLines } from './logged-process.ts'

export interface SeaweedOptions {
  /** Holds the objects. The caller removes it. Its path must be short enough for a Unix socket. */
  readonly directory: string
  /** The IPv4 address of this machine on which S3 is served. Defaults to the loopback address, which the other services always use. */
  readonly address?: string
  /** The path of `weed`. Defaults to the one from `npm run tools -- consumers seaweedfs`. */
  readonly program?: string
}

const loopback = '127.0.0.1'
const region = 'us-east-1'
const admin = { accessKey: 'admin', secretKey: 'admin-secret' }
const user = { accessKey: 'backup', secretKey: 'backup-secret' }
const identities = [
  { name: 'admin', credentials: [admin], actions: ['Admin', 'Read', 'Write', 'List'] },
  { name: 'backup', credentials: [user], actions: ['Read', 'Write', 'List'] },
]

export class SeaweedFs implements AsyncDisposable {
  readonly url: string
  /** Has the administrator's credentials. */
  readonly client: S3Client
  readonly #server: LoggedProcess
  readonly #sockets: readonly string[]

  private constructor(server: LoggedProcess, url: string, sockets: readonly string[]) {
    this.#sockets = sockets
    this.#server = server
    this.url = url
    const credentials = { accessKeyId: admin.accessKey, secretAccessKey: admin.secretKey }
    this.client = new S3Client({ endpoint: url, region, credentials, forcePathStyle: true, defaultsMode: 'standard' })
  }

  static async start({
    directory,
    address = loopback,
    program = installations.seaweedfs.program('weed'),
  }: SeaweedOptions): Promise<SeaweedFs> {
    await mkdir(directory, { recursive: true })
    const config = join(directory, 's3.json')
    await writeFile(config, JSON.stringify({ identities }))
    const parts = ['s3', 'master', 'volume', 'filer']
    const portFlags = parts.flatMap((part) => [`-${part}.port`, `-${part}.port.grpc`])
    const ports = await freePorts(portFlags.length)
    const args = [
      ...portFlags.map((flag, index) => `${flag}=${ports[index]}`),
      `-dir=${directory}`,
      `-ip=${loopback}`,
      `-ip.bind=${loopback}`,
      '-master.telemetry=false',
      // Skips the wait for an election.
      '-master.peers=none',
      // Each bucket takes several volumes.
      '-master.volumeSizeLimitMB=256',
      '-volume.max=100',
      `-filer.localSocket=${join(directory, 'filer.sock')}`,
      '-s3',
      `-s3.config=${config}`,
      `-s3.ip.bind=${address}`,
      `-s3.localSocket=${join(directory, 's3.sock')}`,
      '-s3.port.iceberg=0',
    ]
    const options = { cwd: directory, env: { HOME: directory, TMPDIR: directory }, logLinesMax: shortLogLines }
    const server = new LoggedProcess([program, 'server', ...args], options)
    // No flag moves these sockets.
    const sockets = parts.map((part, index) => `/tmp/seaweedfs-${part}-grpc-${ports[2 * index + 1]}.sock`)
    const service = new SeaweedFs(server, `http://${address}:${ports[0]}`, sockets)
    await server.killOnFailure(
      eventuallyWhileRunning([server], 'SeaweedFS serves S3', () => service.client.send(new ListBucketsCommand())),
    )
    return service
  }

  /** The variables with which a program reads, writes and lists every bucket. */
  get environment() {
    return {
      AWS_ENDPOINT_URL_S3: this.url,
      AWS_REGION: region,
      AWS_ACCESS_KEY_ID: user.accessKey,
      AWS_SECRET_ACCESS_KEY: user.secretKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    }
  }

  async createBucket(name: string, { objectLock = false } = {}): Promise<void> {
    await this.client.send(new CreateBucketCommand({ Bucket: name, ObjectLockEnabledForBucket: objectLock }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.destroy()
    await this.#server.kill()
    for (const socket of this.#sockets) await rm(socket, { force: true })
  }
}
