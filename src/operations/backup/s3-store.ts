/**
 * Stores snapshots in an S3 bucket using the AWS SDK. The SDK finds credentials as all AWS tools do (environment
 * variables, profiles, pod and instance roles) and retries failed parts.
 */

import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  type GetObjectCommandOutput,
  HeadObjectCommand,
  PutObjectCommand,
  paginateListObjectsV2,
  S3Client,
  S3ServiceException,
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { completeUrl, localhost } from '../../base/address.ts'
import { badArguments } from '../../platform/command-line/failure.ts'
import { S3Connections } from './s3-connections.ts'
import {
  addressingStyles,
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
  readonly #client: S3Client

  private constructor(client: S3Client) {
    this.#client = client
  }

  /** Creates the client without sending a request. Throws a `Failure` for an invalid name or flag. */
  static open(name: string, flags: StoreFlags, environment: NodeJS.ProcessEnv): S3Store {
    parseObjectName(name)
    const given = flags['s3-endpoint'] || environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'] || ''
    // Only `[host]:port` defaults to http. A host without a port is usually a public service, to which a snapshot must
    // not be sent unencrypted by accident.
    const endpoint = /:\d+$/.test(given) ? completeUrl(given, localhost) : given
    if (endpoint !== '') checkEndpoint(endpoint)
    const region = flags['s3-region'] || environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION']
    const style = chooseAddressingStyle(flags, environment)
    // The SDK's Node.js version warning is meant for developers, not for operators running a backup.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'
    const client = new S3Client({
      // If no region is given, the SDK looks for one in its configuration files. Non-AWS services ignore the region,
      // but request signing needs one, so they get a placeholder.
      ...(region ? { region } : endpoint ? { region: 'us-east-1' } : {}),
      ...(endpoint ? { endpoint, ...compatibleChecksumOptions(environment) } : { followRegionRedirects: true }),
      forcePathStyle: style === 'path' || (style === 'auto' && endpoint !== ''),
      requestHandler: new S3Connections(environment),
    })
    client.middlewareStack.add(
      (next) => (args) => {
        addDigest(args.request)
        return next(args)
      },
      { step: 'build', priority: 'low', name: 'addDigest' },
    )
    return new S3Store(client)
  }

  async write(name: string, chunks: AsyncIterable<Buffer>): Promise<void> {
    const upload = new Upload({
      client: this.#client,
      params: { ...parseObjectName(name), Body: Readable.from(chunks), ContentType: 'application/octet-stream' },
      partSize: partBytes,
      queueSize: maxPartsInFlight,
    })
    await upload.done().catch(rethrowS3Error)
  }

  create(name: string, bytes: Buffer): Promise<boolean> {
    const put = new PutObjectCommand({ ...parseObjectName(name), Body: bytes, IfNoneMatch: '*' })
    return succeedsUnless(this.#client.send(put), 412)
  }

  exists(name: string): Promise<boolean> {
    return succeedsUnless(this.#client.send(new HeadObjectCommand(parseObjectName(name))), 404)
  }

  async size(name: string): Promise<number> {
    const { ContentLength: bytes } = await this.#client
      .send(new HeadObjectCommand(parseObjectName(name)))
      .catch(rethrowS3Error)
    if (bytes === undefined) throw new Error(`the S3 service did not report the size of ${name}`)
    return bytes
  }

  async open(name: string): Promise<StoredSnapshot> {
    const location = parseObjectName(name)
    // Use GET instead of HEAD, because a failed HEAD returns only a status code.
    const first = await this.#get({ ...location, Range: 'bytes=0-0' }).catch((error: Error) => {
      // An empty object has no byte 0.
      if (!hasStatus(error.cause, 416)) throw error
    })
    if (first === undefined) return { bytes: 0, read: async () => 0, close: async () => {} }
    first.Body?.destroy()
    const bytes = first.ContentLength === 0 ? 0 : Number(first.ContentRange?.split('/')[1])
    if (!Number.isSafeInteger(bytes)) throw new Error(`the S3 service did not report the size of ${name}`)
    // Reads fail if the object has been replaced in the meantime.
    const read = (buffer: Buffer, at: number) => this.#read({ ...location, IfMatch: first.ETag }, { buffer, at, bytes })
    return withDownload(name, { bytes, read, close: async () => {} })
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

  async #get(input: ObjectLocation & { Range: string; IfMatch?: string | undefined }): Promise<Download> {
    return (await this.#client.send(new GetObjectCommand(input)).catch(rethrowS3Error)) as Download
  }

  async list(prefix: string): Promise<readonly string[]> {
    const { Bucket, Key } = parseName(prefix)
    const names: string[] = []
    try {
      for await (const page of paginateListObjectsV2({ client: this.#client }, { Bucket, Prefix: Key })) {
        for (const { Key: key } of page.Contents ?? []) names.push(`s3://${Bucket}/${key}`)
      }
    } catch (error) {
      rethrowS3Error(error)
    }
    return names
  }

  async remove(name: string): Promise<void> {
    await this.#client.send(new DeleteObjectCommand(parseObjectName(name))).catch(rethrowS3Error)
  }
}

/** Returns false if the request fails with the given HTTP status. */
function succeedsUnless(request: Promise<unknown>, status: number): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => (hasStatus(error, status) ? false : rethrowS3Error(error)),
  )
}

function hasStatus(error: unknown, status: number): boolean {
  return error instanceof S3ServiceException && error.$metadata.httpStatusCode === status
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

/** AWS defines no variable for this setting, and a member that restores has no flag for it. */
function chooseAddressingStyle(flags: StoreFlags, environment: NodeJS.ProcessEnv): StoreFlags['s3-addressing-style'] {
  const flag = flags['s3-addressing-style']
  const given = flag === 'auto' ? environment['S3_ADDRESSING_STYLE'] || flag : flag
  const style = addressingStyles.find((each) => each === given)
  if (style === undefined) throw badArguments(`S3_ADDRESSING_STYLE is ${given}: want ${addressingStyles.join(', ')}`)
  return style
}

function checkEndpoint(endpoint: string): void {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') {
    throw badArguments(
      `the S3 endpoint must be a URL such as https://minio.example:9000, got ${endpoint.replace(/.*@/, '')}`,
    )
  }
  if (url.username !== '' || url.password !== '') {
    throw badArguments(
      'the S3 endpoint must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead',
    )
  }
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
function rethrowS3Error(error: unknown): never {
  if (!(error instanceof Error)) throw error
  if (error instanceof S3ServiceException) {
    throw new Error(`S3 returned ${error.name}: ${error.message}`, { cause: error })
  }
  // Errors from the source stream also arrive here. Network errors are recognized by their string code.
  const { code } = error as { readonly code?: unknown }
  if (error.name === 'CredentialsProviderError') {
    throw new Error('no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE', {
      cause: error,
    })
  }
  if (typeof code === 'string') throw new Error(`cannot reach S3: ${error.message || code}`, { cause: error })
  throw error
}
