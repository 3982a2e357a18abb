/**
 * Explains why a connection cannot be established. gRPC reveals the last connection error only when a call fails, so
 * this module makes a health check call. The call is harmless if the connection has come up in the meantime.
 */
import * as grpc from '@grpc/grpc-js'
import { isPeerPort } from './peer-port.ts'

/** Can be short: a failed connection reports its error immediately, and a pending connection has no error to report. */
const probeTimeoutMs = 100

const knownErrors: readonly { readonly pattern: RegExp; readonly reason: string }[] = [
  { pattern: /ECONNREFUSED/, reason: 'connection refused' },
  { pattern: /ENOENT/, reason: 'there is no such socket' },
  { pattern: /Name resolution failed|ENOTFOUND|EAI_AGAIN/, reason: 'its host name cannot be resolved' },
  { pattern: /certificate has expired/, reason: 'its certificate has expired or is not yet valid' },
  { pattern: /certificate required|handshake failure/, reason: 'the server requires a client certificate' },
  { pattern: /alert (?:unknown ca|bad certificate)/, reason: 'the server does not trust the client certificate' },
  {
    pattern: /signed by unknown authority(?! \(possibly)/,
    reason: 'its certificate is signed by an untrusted CA',
  },
  {
    pattern: /before secure TLS connection|wrong version number/,
    reason: 'the server closed the connection during the TLS handshake: try http://',
  },
]

export interface ConnectionProblem {
  readonly reason: string
  /** False if the reason only quotes the system's error, such as EHOSTUNREACH, which may pass by itself. */
  readonly isKnown: boolean
}

/** @param secure true if the connection uses TLS */
export async function diagnoseConnection(client: grpc.Client, secure: boolean): Promise<ConnectionProblem | undefined> {
  const details = await new Promise<string>((resolve) => {
    const bytes = (given: Buffer): Buffer => given
    const options = { deadline: Date.now() + probeTimeoutMs }
    client.makeUnaryRequest(
      '/grpc.health.v1.Health/Check',
      bytes,
      bytes,
      Buffer.alloc(0),
      new grpc.Metadata(),
      options,
      (error) => resolve(error?.code === grpc.status.UNAVAILABLE ? error.details : ''),
    )
  })
  const wasReached = details !== '' && !/ECONNREFUSED|ENOTFOUND|EAI_AGAIN|Name resolution failed/.test(details)
  if (wasReached && (await isPeerPort(client.getChannel().getTarget(), secure))) {
    return { reason: "this is a peer port: use the member's client port, which is 2379 by default", isKnown: true }
  }
  const known = explainConnectError(details, secure)
  const reason = known ?? /Last error: Error: (.+?)\.? (?:\(\d{4}-|Resolution note|$)/s.exec(`${details} `)?.[1]?.trim()
  return reason === undefined ? undefined : { reason, isKnown: known !== undefined }
}

function explainConnectError(details: string, secure: boolean): string | undefined {
  const known = knownErrors.find(({ pattern }) => pattern.test(details))?.reason
  if (known !== undefined) return known
  const rejected = /x509: (.*?)\.? (?:\(\d{4}-|Resolution note|$)/s.exec(`${details} `)?.[1]
  if (rejected !== undefined) return `its certificate is rejected: ${rejected}`
  // The server closed the connection silently, as a TLS port does when it receives plaintext or an untrusted
  // certificate.
  if (/Last error: Failed to connect/.test(details)) {
    return secure
      ? 'the server rejected the client certificate'
      : 'the server closed the connection immediately: try https://'
  }
  return undefined
}
