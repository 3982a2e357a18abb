import type { Socket } from 'node:net'
import type * as grpc from '@grpc/grpc-js'

/** Replaces the handshake, because grpc-js has no public way to observe a socket or to replace OpenSSL's verification. */
export function withHandshake(
  credentials: grpc.ChannelCredentials,
  handshake: (socket: Socket) => Promise<Socket>,
): grpc.ChannelCredentials {
  const createConnector = credentials._createSecureConnector.bind(credentials)
  credentials._createSecureConnector = (...given) => {
    const connector = createConnector(...given)
    connector.connect = async (socket) => ({ socket: await handshake(socket), secure: credentials._isSecure() })
    return connector
  }
  return credentials
}
