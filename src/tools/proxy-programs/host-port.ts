/** The TCP addresses in the proxies' flags. */
import { type Address, parseTcpAddress } from '../../base/address.ts'
import { ExitCode, Failure } from '../command-line/failure.ts'

/**
 * @param defaultHost replaces a missing host
 * @param problem the prefix of the error message
 * @throws Failure
 */
export function parseHostPort(text: string, defaultHost: string, problem: string): Omit<Address, 'path'> {
  try {
    const { scheme, host, port } = parseTcpAddress(text, { ignorePath: true })
    return { scheme, host: host || defaultHost, port }
  } catch (cause) {
    throw new Failure(ExitCode.Error, `${problem}: want [HOST]:PORT or http://HOST:PORT`, { cause })
  }
}
