import { lookup, reverse } from 'node:dns/promises'
import { errorCode } from '../files.ts'

/** Forward and reverse lookups. A result is never empty. Errors have the same `code` as those of `dns.lookup`. */
export interface NameService {
  addressesOf(host: string): Promise<readonly string[]>
  namesOf(address: string): Promise<readonly string[]>
}

/** True if the name does not exist, as opposed to a failure that says nothing about the name. */
export function isNotFound(error: unknown): boolean {
  return errorCode(error) === 'ENOTFOUND'
}

/** `EAI_AGAIN` is a temporary failure. The message has Go's format, which is familiar to operators of etcd. */
export function lookupError(name: string, code: 'ENOTFOUND' | 'EAI_AGAIN', reason = 'no such host'): Error {
  return Object.assign(new Error(`lookup ${name}: ${reason} (${code})`), { code, hostname: name })
}

/** Captured now, because `replaceDnsLookup` later points the module's export at our own resolver. */
const getaddrinfo = lookup

/** The C library's resolver. Each forward lookup holds one of libuv's threads until it finishes. */
export const libcNameService: NameService = {
  addressesOf: async (host) => {
    const found = await getaddrinfo(host, { all: true })
    return found.toSorted((a, b) => a.family - b.family).map(({ address }) => address)
  },
  namesOf: (address) => reverse(address),
}
