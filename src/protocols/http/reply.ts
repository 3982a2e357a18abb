/** HTTP responses worded like those of Go's standard library, which etcd clients expect. */
import type { IncomingMessage, ServerResponse } from 'node:http'

/** Sends plain text. The caller includes any trailing newline. */
export function sendText(response: ServerResponse, status: number, body: string): void {
  send(response, status, 'text/plain; charset=utf-8', Buffer.from(body))
}

export function sendJson(response: ServerResponse, status: number, body: string): void {
  send(response, status, 'application/json', Buffer.from(body))
}

export function sendNotFound(response: ServerResponse, hint = ''): void {
  sendText(response, 404, `404 page not found\n${hint}`)
}

export function sendMethodNotAllowed(response: ServerResponse, allowed: string): void {
  response.setHeader('allow', allowed)
  sendText(response, 405, 'Method Not Allowed\n')
}

function send(response: ServerResponse, status: number, contentType: string, body: Buffer): void {
  response.statusCode = status
  response.setHeader('content-type', contentType)
  response.setHeader('x-content-type-options', 'nosniff')
  response.setHeader('content-length', body.length)
  // Closing while the client is still sending could discard the response, so let the client close.
  if (isBodyStillArriving(response.req)) response.shouldKeepAlive = true
  response.end(body)
}

function isBodyStillArriving({ complete, headers }: IncomingMessage): boolean {
  return !complete && (headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0)
}
