/** Exports spans to a collector as protobuf over HTTP. */
import { type IncomingMessage, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { convertLegacyHttpOptions } from '@opentelemetry/otlp-exporter-base/node-http'
import { toError } from '../../base/error-message.ts'
import { type CollectorClient, type ExportResult, parseExportResponse, parseStatusMessage } from './export-result.ts'

/** The retryable statuses from the OTLP specification. Every other error status is permanent. */
const retryableStatuses: ReadonlySet<number> = new Set([429, 502, 503, 504])

const maxResponseBytes = 64 * 1024

export function createHttpCollectorClient(options: ReturnType<typeof convertLegacyHttpOptions>): CollectorClient {
  const url = new URL(options.url)
  const request = url.protocol === 'https:' ? requestHttps : requestHttp
  const agent = Promise.resolve(options.agentFactory(url.protocol))
  const compressed = options.compression === 'gzip'
  return {
    send: async (spans) => {
      const body = compressed ? await promisify(gzip)(spans) : spans
      const headers = {
        ...(await options.headers()),
        'content-length': body.length,
        ...(compressed ? { 'content-encoding': 'gzip' } : {}),
      }
      const signal = AbortSignal.timeout(options.timeoutMillis)
      const post = { method: 'POST', headers, agent: await agent, signal }
      try {
        const response = await new Promise<IncomingMessage>((resolve, reject) => {
          request(url, post, resolve).on('error', reject).end(body)
        })
        return classifyResponse(response, await readLimitedBody(response))
      } catch (error) {
        // The response is missing or incomplete.
        return {
          kind: 'retryable',
          error: signal.aborted ? new Error(`no response from ${url.host} before the timeout`) : toError(error),
        }
      }
    },
    close: () => void agent.then((each) => each.destroy()),
  }
}

function classifyResponse(
  { statusCode = 0, statusMessage = '', headers }: IncomingMessage,
  body: Buffer,
): ExportResult {
  if (statusCode >= 200 && statusCode < 300) return parseExportResponse(body)
  const why = parseStatusMessage(body)
  const error = new Error(`HTTP ${statusCode} ${statusMessage}${why === '' ? '' : `: ${why}`}`)
  if (!retryableStatuses.has(statusCode)) return { kind: 'permanent', error }
  return { kind: 'retryable', error, waitMs: retryAfterMs(headers['retry-after']) }
}

/** Parses `Retry-After` as seconds or a date (RFC 9110 10.2.3). Returns undefined if it is neither. */
function retryAfterMs(header: string | undefined): number | undefined {
  if (header === undefined) return undefined
  if (/^\d+$/.test(header)) return Number(header) * 1000
  const atMs = Date.parse(header)
  return Number.isNaN(atMs) ? undefined : Math.max(0, atMs - Date.now())
}

async function readLimitedBody(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > maxResponseBytes) break
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
