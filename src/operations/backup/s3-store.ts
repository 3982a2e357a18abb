/**
 * Stores snapshots in an S3 bucket using the AWS SDK. The SDK finds credentials as all AWS tools do (environment
 * variables, profiles, pod and instance roles) and retries failed parts. A request whose credentials are rejected fails, and
 * the next request loads them again.
 */

import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  type GetObjectCommandOutput,
  HeadObjectCommand,
  type HeadObjectCommandOutput,
  PutObjectCommand,
  paginateListObjectsV2,
  S3Client,
  type S3ClientConfig,
  S3ServiceException,
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { defined } from '../../base/assert.ts'
import { badArguments } from '../../platform/command-line/failure.ts'
import { S3Connections } from './s3-connections.ts'
import {
  describeMissingDirectory,
  mayNeedNewCredentials,
  readMountedCredentials,
  rejectsCredentials,
} from './s3-credentials.ts'
import { RouteChoice, rejectsRegion } from './s3-route.ts'
import { chooseTarget, readProfile } from './s3-target.ts'
import {
  collectNames,
  type ListedFile,
  type ScanHints,
  type SnapshotStore,
  type StoredSnapshot,
  type StoreFlags,
  withDownload,
} from './snapshot-store.ts'

/** S3 allows 10,000 parts, so a snapshot can have about 320 GB. Each part in flight is buffered in memory. */
const partBytes = 32 << 20
const maxPartsInFlight = 2
/** The maximum number of dropped connections during one read. */
const maxFailedReads = 3

interface ObjectLocation {
  readonly Bucket: string
  readonly Key: string
}

export class S3Store implements SnapshotStore {
  readonly #config: S3ClientConfig
  readonly #routes: RouteChoice
  readonly #environment: NodeJS.ProcessEnv
  /** The SDK keeps a key for as long as its client lives, so a rejection discards the client. The connections stay. */
  #client: S3Client | undefined
  /** The SDK's correction for a wrong system clock, which outlives a client. */
  #clockOffsetMs = 0

  private constructor(config: S3ClientConfig, routes: RouteChoice, environment: NodeJS.ProcessEnv) {
    this.#config = config
    this.#routes = routes
    this.#environment = environment
  }

  /** Sends no request. Throws a `Failure` for an invalid name or flag. */
  static async open(name: string, flags: StoreFlags, environment: NodeJS.ProcessEnv): Promise<S3Store> {
    parseObjectName(name)
    const target = chooseTarget(flags, environment, await readProfile(environment))
    const { endpoint, route } = target
    const routes = new RouteChoice(target)
    // The SDK's Node.js version warning is meant for developers, not for operators running a backup.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'
    const config = {
      ...(route.region !== undefined && {
        region: async () => defined(routes.current.region, 'both routes have a region'),
      }),
      ...(endpoint !== '' && { endpoint, ...compatibleChecksumOptions(environment) }),
      followRegionRedirects: target.followsRedirects,
      // Like every parameter of the endpoint rules, this may be a provider. One of the SDK's two declarations omits that.
      forcePathStyle: (async () => routes.current.isPathStyle) as unknown as boolean,
      requestHandler: new S3Connections(environment),
      // Otherwise the SDK reads the credentials file only once in a process.
      ignoreCache: true,
    }
    return new S3Store(config, routes, environment)
  }

  #currentClient(): S3Client {
    if (this.#client !== undefined) return this.#client
    const credentials = readMountedCredentials(this.#environment)
    const client = new S3Client({ ...this.#config, ...credentials, systemClockOffset: this.#clockOffsetMs })
    client.middlewareStack.add(
      (next) => (args) => {
        addDigest(args.request)
        return next(args)
      },
      { step: 'build', priority: 'low', name: 'addDigest' },
    )
    client.middlewareStack.add((next) => (args) => this.#routes.send(() => next(args)), {
      step: 'initialize',
      priority: 'high',
      name: 'chooseRoute',
    })
    this.#client = client
    return client
  }

  /** @throws Error whose cause is the SDK's error */
  async #send<T>(request: (client: S3Client) => Promise<T>, client = this.#currentClient()): Promise<T> {
    try {
      return await request(client)
    } catch (error) {
      if (client === this.#client && mayNeedNewCredentials(error)) {
        this.#clockOffsetMs = client.config.systemClockOffset
        this.#client = undefined
      }
      rethrowS3Error(error, mayNeedNewCredentials(error) ? describeMissingDirectory(this.#environment) : '')
    }
  }

  async write(name: string, chunks: AsyncIterable<Buffer>): Promise<void> {
    const params = { ...parseObjectName(name), Body: Readable.from(chunks), ContentType: 'application/octet-stream' }
    await this.#send((client) =>
      new Upload({ client, params, partSize: partBytes, queueSize: maxPartsInFlight }).done(),
    )
  }

  create(name: string, bytes: Buffer): Promise<boolean> {
    const put = new PutObjectCommand({ ...parseObjectName(name), Body: bytes, IfNoneMatch: '*' })
    const response = this.#send((client) => client.send(put))
    return succeedsUnless(response, 412)
  }

  exists(name: string): Promise<boolean> {
    return succeedsUnless(this.#head(parseObjectName(name)), 404)
  }

  #head(location: ObjectLocation): Promise<HeadObjectCommandOutput> {
    return this.#send(async (client) => {
      try {
        return await client.send(new HeadObjectCommand(location))
      } catch (error) {
        if (!(error instanceof S3ServiceException && mayNeedNewCredentials(error))) throw error
        // A failed HEAD returns only a status code. A GET with the same credentials returns the reason.
        const reason: unknown = await client.send(new GetObjectCommand({ ...location, Range: 'bytes=0-0' })).then(
          ({ Body: body }) => void (body as Readable).destroy(),
          (failure: unknown) => failure,
        )
        throw mayNeedNewCredentials(reason) ? reason : error
      }
    })
  }

  async size(name: string): Promise<number> {
    const { ContentLength: bytes } = await this.#head(parseObjectName(name))
    if (bytes === undefined) throw new Error(`the S3 service did not report the size of ${name}`)
    return bytes
  }

  async open(name: string): Promise<StoredSnapshot> {
    const location = parseObjectName(name)
    // Use GET instead of HEAD, because a failed HEAD returns only a status code.
    const first = await this.#get({ ...location, Range: 'bytes=0-0' }).catch((error: Error) => {
      // An empty object has no byte 0.
      if (!hasStatus(error, 416)) throw error
    })
    if (first === undefined) return { bytes: 0, read: async () => 0, close: async () => {} }
    first.Body?.destroy()
    const bytes = first.ContentLength === 0 ? 0 : Number(first.ContentRange?.split('/')[1])
    if (!Number.isSafeInteger(bytes)) throw new Error(`the S3 service did not report the size of ${name}`)
    // Reads fail if the object has been replaced in the meantime.
    const read = (buffer: Buffer, at: number) => this.#read({ ...location, IfMatch: first.ETag }, { buffer, at, bytes })
    return withDownload(name, { bytes, read, close: async () => {} })
  }

  async read(name: string): Promise<Buffer> {
    const { Body: body } = await this.#get(parseObjectName(name))
    try {
      return Buffer.concat(await (body as Readable).toArray())
    } catch {
      // The connection was dropped. Ranged reads can resume, and report a failure that persists.
      const file = await this.open(name)
      const content = Buffer.allocUnsafe(file.bytes)
      await file.read(content, 0).finally(() => file.close())
      return content
    }
  }

  /** Reads a byte range, resuming after a dropped connection. */
  async #read(
    location: ObjectLocation & { readonly IfMatch: string | undefined },
    { buffer, at, bytes }: { readonly buffer: Buffer; readonly at: number; readonly bytes: number },
  ): Promise<number> {
    const wanted = Math.min(buffer.length, bytes - at)
    for (let done = 0, failedReads = 0; done < wanted; failedReads++) {
      const { Body: body } = await this.#get({ ...location, Range: `bytes=${at + done}-${at + wanted - 1}` })
      try {
        for await (const chunk of body as AsyncIterable<Buffer>) done += chunk.copy(buffer, done)
      } catch (error) {
        if (failedReads >= maxFailedReads) throw error
      }
      if (failedReads > maxFailedReads)
        throw new Error(`the S3 service keeps truncating its responses after ${at + done} of ${bytes} bytes`)
    }
    return wanted
  }

  async #get(input: ObjectLocation & { Range?: string; IfMatch?: string | undefined }): Promise<Download> {
    return (await this.#send((client) => client.send(new GetObjectCommand(input)))) as Download
  }

  list(prefix: string): Promise<readonly string[]> {
    return collectNames(this.scan(prefix))
  }

  async *scan(prefix: string, hints?: ScanHints): AsyncGenerator<readonly ListedFile[]> {
    let isEmpty = true
    try {
      for await (const page of this.#listPages(prefix, hints)) {
        isEmpty &&= page.length === 0
        yield page
      }
    } catch (error) {
      const isUnsupported = (hasStatus(error, 400) || hasStatus(error, 501)) && !(error instanceof CredentialsRejected)
      if (hints === undefined || !isEmpty || !isUnsupported) throw error
      // Some services support only the delimiter `/`, or no starting point.
      yield* this.#listPages(prefix)
    }
  }

  async *#listPages(prefix: string, { delimiter, after }: ScanHints = {}): AsyncGenerator<readonly ListedFile[]> {
    const { Bucket, Key } = parseName(prefix)
    const client = this.#currentClient()
    const input = { Bucket, Prefix: Key, Delimiter: delimiter, StartAfter: after && parseName(after).Key }
    const pages = paginateListObjectsV2({ client }, input)
    for (;;) {
      const { done, value: page } = await this.#send(() => pages.next(), client)
      if (done) return
      yield [
        ...(page.Contents ?? []).map(({ Key: key, Size: bytes }) => ({ name: `s3://${Bucket}/${key}`, bytes })),
        ...(page.CommonPrefixes ?? []).map(({ Prefix: start }) => ({ name: `s3://${Bucket}/${start}` })),
      ]
    }
  }

  async remove(name: string): Promise<void> {
    const command = new DeleteObjectCommand(parseObjectName(name))
    await this.#send((client) => client.send(command))
  }
}

class CredentialsRejected extends Error {
  constructor(cause: S3ServiceException, note: string) {
    super(
      `the credentials were rejected: S3 returned ${cause.name}: ${cause.message.replace(/\.$/, '')}. ` +
        `Replace them: a credentials file or the chart's Secret is read again, but environment variables need a restart${note}`,
      { cause },
    )
  }
}

/** Returns false if the request fails with the given HTTP status. */
function succeedsUnless(request: Promise<unknown>, status: number): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => (hasStatus(error, status) ? false : Promise.reject(error)),
  )
}

/** Takes an error of `rethrowS3Error`. */
function hasStatus(error: unknown, status: number): boolean {
  const cause = error instanceof Error ? error.cause : undefined
  return cause instanceof S3ServiceException && cause.$metadata.httpStatusCode === status
}

/** In Node.js, the response body is a Readable stream. */
type Download = Omit<GetObjectCommandOutput, 'Body'> & { readonly Body?: Readable }

/** `Key` is empty if only a bucket is named. */
function parseName(name: string): ObjectLocation {
  const [, Bucket = '', Key = ''] = /^s3:\/\/([^/]+)\/(.*)$/.exec(name) ?? []
  return { Bucket, Key }
}

/** @throws Failure if the name does not refer to an object */
function parseObjectName(name: string): ObjectLocation {
  const location = parseName(name)
  if (location.Key === '' || location.Key.endsWith('/')) {
    throw badArguments(`${name} is not an object name: expected s3://BUCKET/KEY`)
  }
  return location
}

/**
 * Disables AWS's newer checksums, which many other services do not support. Those services get MD5 instead (see
 * `addDigest`). The SDK's environment variables take precedence.
 */
function compatibleChecksumOptions(environment: NodeJS.ProcessEnv) {
  return {
    ...(environment['AWS_REQUEST_CHECKSUM_CALCULATION']
      ? {}
      : { requestChecksumCalculation: 'WHEN_REQUIRED' as const }),
    ...(environment['AWS_RESPONSE_CHECKSUM_VALIDATION']
      ? {}
      : { responseChecksumValidation: 'WHEN_REQUIRED' as const }),
  }
}

/**
 * Adds an MD5 to uploads that have none of AWS's newer checksums. All services support MD5, and buckets with Object
 * Lock require a checksum.
 */
function addDigest(request: unknown): void {
  const { method, headers, body } = request as { method: string; headers: Record<string, string>; body?: unknown }
  if (method !== 'PUT' || !(body instanceof Uint8Array)) return
  if (Object.keys(headers).some((name) => name.startsWith('x-amz-checksum-') || name === 'x-amz-trailer')) return
  headers['content-md5'] = createHash('md5').update(body).digest('base64')
}

/** Rethrows an SDK error with the service or network error code. The messages never contain credentials. */
function rethrowS3Error(error: unknown, note: string): never {
  if (!(error instanceof Error)) throw error
  if (error instanceof S3ServiceException) {
    if (rejectsCredentials(error)) throw new CredentialsRejected(error, note)
    const regionHint = rejectsRegion(error) ? " (give the bucket's region in --s3-region or AWS_REGION)" : ''
    const hint = error.name === 'AccessDenied' ? ' (the credentials were rejected, or lack a permission)' : regionHint
    throw new Error(`S3 returned ${error.name}: ${error.message}${hint}${note}`, { cause: error })
  }
  // Errors from the source stream also arrive here. Network errors are recognized by their string code.
  const { code } = error as { readonly code?: unknown }
  if (error.name === 'CredentialsProviderError') {
    throw new Error(`no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE${note}`, {
      cause: error,
    })
  }
  if (typeof code === 'string') throw new Error(`cannot reach S3: ${error.message || code}`, { cause: error })
  throw error
}
