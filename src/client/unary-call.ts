/**
 * Sends one unary call on a gRPC channel.
 *
 * `grpc.Client.makeUnaryRequest` also builds an interceptor chain, an event emitter and a stack trace for every call.
 * This client uses none of them, so it creates the call on the channel directly.
 */
import * as grpc from '@grpc/grpc-js'
import { errorMessage } from '../base/error-message.ts'
import { Code } from '../base/errors.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
import { callError, RpcError } from './errors.ts'

export interface UnaryOptions {
  readonly metadata: grpc.Metadata
  /** In milliseconds since the epoch, or infinite. */
  readonly deadline: number
  readonly signal?: AbortSignal | undefined
}

/** @throws RequestError or RpcError, with `Canceled` if the signal aborts */
export function sendUnary<M extends MethodDefinition>(
  channel: grpc.ChannelInterface,
  method: M,
  request: RequestInitOf<M>,
  { metadata, deadline, signal }: UnaryOptions,
): Promise<ResponseOf<M>> {
  return new Promise((resolve, reject) => {
    const message = convert('Request message serialization failure', () => method.request.encode(request))
    const call = channel.createCall(method.path, deadline, null, null, null)
    const cancel = (): void => call.cancelWithStatus(grpc.status.CANCELLED, 'Cancelled on client')
    let response: Buffer | undefined
    call.start(metadata, {
      onReceiveMetadata: () => {},
      onReceiveMessage: (bytes: Buffer) => {
        response = bytes
      },
      onReceiveStatus: (status) => {
        signal?.removeEventListener('abort', cancel)
        try {
          resolve(decodeResponse(method, status, response))
        } catch (error) {
          reject(error)
        }
      },
    })
    signal?.addEventListener('abort', cancel, { once: true })
    call.startRead()
    call.sendMessageWithContext({}, message)
    call.halfClose()
  })
}

function decodeResponse<M extends MethodDefinition>(
  method: M,
  status: grpc.StatusObject,
  response: Buffer | undefined,
): ResponseOf<M> {
  const { code, details } = status
  if (code !== grpc.status.OK) {
    throw callError(Object.assign(new Error(`${code} ${grpc.status[code]}: ${details}`), status))
  }
  if (response === undefined) throw new RpcError(Code.Unimplemented, 'No message received')
  return convert('Response message parsing error', () => method.response.decode(response) as ResponseOf<M>)
}

/** Reports a codec failure with the same status and text as grpc-js. */
function convert<T>(failure: string, codec: () => T): T {
  try {
    return codec()
  } catch (cause) {
    throw new RpcError(Code.Internal, `${failure}: ${errorMessage(cause)}`, { cause })
  }
}
