/** One S3 bucket in this process, which counts its requests. It has no multipart uploads, and checks no signatures. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

const pageKeys = 1000

export class MemoryBucket implements AsyncDisposable {
  /** `METHOD KEY`, or `LIST PREFIX`. */
  requests: string[] = []
  connections = 0
  /** Runs before each request is served. It may wait, or respond in the bucket's place. */
  intercept: (request: IncomingMessage, response: ServerResponse) => unknown = () => undefined
  readonly #objects = new Map<string, Buffer>()
  /** Sorted. */
  readonly #keys: string[] = []
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch((error: Error) => response.destroy(error))
  }).on('connection', () => this.connections++)

  static async start(): Promise<MemoryBucket> {
    const bucket = new MemoryBucket()
    await once(bucket.#server.listen(0, '127.0.0.1'), 'listening')
    return bucket
  }

  get environment(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: 'tester',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_EC2_METADATA_DISABLED: 'true',
    }
  }

  has(key: string): boolean {
    return this.#objects.has(key)
  }

  put(key: string, content: Buffer): void {
    if (!this.has(key)) this.#keys.splice(this.#countUpTo(key), 0, key)
    this.#objects.set(key, content)
  }

  delete(key: string): void {
    if (this.#objects.delete(key)) this.#keys.splice(this.#countUpTo(key) - 1, 1)
  }

  #countUpTo(key: string): number {
    let low = 0
    let high = this.#keys.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#keys[middle] ?? '') <= key) low = middle + 1
      else high = middle
    }
    return low
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const parse = () => new URL(request.url ?? '', 'http://bucket')
    const key = decodeURIComponent(parse().pathname.replace(/^\/[^/]*\/?/, ''))
    const body = await buffer(request)
    this.requests.push(key === '' ? `LIST ${parse().searchParams.get('prefix')}` : `${request.method} ${key}`)
    await this.intercept(request, response)
    if (response.headersSent) return undefined
    if (key === '') return response.end(this.#list(parse().searchParams))
    if (request.method === 'GET' || request.method === 'HEAD') return this.#get(key, request.headers.range, response)
    if (request.headers['if-none-match'] && this.has(key)) return respondWithError(response, 412, 'PreconditionFailed')
    if (request.method === 'PUT') this.put(key, body)
    else this.delete(key)
    return response.end()
  }

  #get(key: string, range: string | undefined, response: ServerResponse): ServerResponse {
    const content = this.#objects.get(key)
    if (content === undefined) return respondWithError(response, 404, 'NoSuchKey')
    if (range === undefined) return response.writeHead(200, { 'content-length': content.length }).end(content)
    const [first = 0, last = 0] = range.slice('bytes='.length).split('-').map(Number)
    response.statusCode = 206
    response.setHeader('content-range', `bytes ${first}-${last}/${content.length}`)
    return response.end(content.subarray(first, last + 1))
  }

  #list(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? ''
    const delimiter = query.get('delimiter')
    const start = this.#countUpTo(prefix) - Number(this.has(prefix))
    let cursor = query.get('continuation-token') ?? query.get('start-after') ?? ''
    let xml = ''
    for (let count = 0; ; count++) {
      const key = this.#keys[Math.max(start, this.#countUpTo(cursor))]
      if (!key?.startsWith(prefix)) return element('ListBucketResult', xml)
      if (count === pageKeys) return element('ListBucketResult', xml + element('NextContinuationToken', cursor))
      const group = delimiter ? key.slice(0, key.indexOf(delimiter, prefix.length) + 1) : ''
      // `~` sorts after every character that the tests use in a key.
      cursor = group === '' ? key : `${group}~`
      xml +=
        group === ''
          ? element('Contents', element('Key', key) + element('Size', String(this.#objects.get(key)?.length)))
          : element('CommonPrefixes', element('Prefix', group))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), 'close')
    this.#server.closeAllConnections()
    await closed
  }
}

function element(name: string, content: string): string {
  return `<${name}>${content}</${name}>`
}

export function respondWithError(response: ServerResponse, status: number, code: string): ServerResponse {
  return response.writeHead(status).end(element('Error', element('Code', code) + element('Message', 'Rejected.')))
}
