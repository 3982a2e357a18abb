/** TLS between members. The settings are functions because certificates can change while a member runs. */
import type { PeerCertificate, TlsOptions } from 'node:tls'
import type { DialTlsOptions } from '../../platform/tls/connect.ts'
import type { ChainCheck } from '../../platform/tls/presented-chain.ts'

export interface PeerTls {
  /** Settings for listeners, requested for each new connection. Returns the same object until the files change. */
  server(): TlsOptions
  /**
   * Settings for one connection to another member. `localAddress` is its source address; by default the system chooses.
   */
  client(): DialTlsOptions & { readonly localAddress?: string }
  /** Replaces OpenSSL's verification of the members that connect. */
  readonly verifyClient?: ChainCheck
  /**
   * Returns a reason to reject a member whose certificate is valid, or undefined to accept it. If the result is a
   * promise, requests on the connection wait for it.
   */
  findRejectionReason?(
    certificate: PeerCertificate,
    remoteAddress: string,
  ): string | undefined | Promise<string | undefined>
}
