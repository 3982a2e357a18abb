/**
 * Resolves names from /etc/hosts and DNS without `getaddrinfo`, as Go's resolver does.
 *
 * `getaddrinfo` runs on libuv's thread pool and cannot be cancelled, so a few unanswered names delay all other names
 * and compete with disk writes. Here each query is a c-ares socket on the event loop, with a deadline of its own.
 * Node.js does not expose c-ares's handling of the hosts file and search domains, so this module applies both.
 */
import { Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import { errorCode } from '../files.ts'
import { isNotFound, lookupError, type NameService } from './name-service.ts'
import { type ResolvConf, type SystemConfig, searchNames } from './system-config.ts'

/** After this long without a response, the query is sent to the next server. The interval doubles with each round. */
const retransmitMs = 1_000
/** Once the A or AAAA query has succeeded, how long to wait for the other. Some firewalls drop AAAA queries. */
const otherFamilyMs = 500

type Query = (channel: Resolver) => Promise<readonly string[]>

export class StubResolver implements NameService {
  readonly #config: SystemConfig
  readonly #libc: NameService
  #libcQueue: Promise<unknown> = Promise.resolve()

  /** @param libc used only for names that DNS does not know, and only if nsswitch.conf lists further sources */
  constructor(config: SystemConfig, libc: NameService) {
    this.#config = config
    this.#libc = libc
  }

  /** IPv4 addresses come first. */
  async addressesOf(host: string): Promise<readonly string[]> {
    // Some certificates list an address as a DNS name. Whether a DNS server resolves such a name varies.
    if (isIP(host) !== 0) return [host]
    const name = host.toLowerCase().replace(/\.$/, '')
    const listed = this.#config.hosts().addresses.get(name)
    if (listed !== undefined) return listed.toSorted((a, b) => isIP(a) - isIP(b))
    // RFC 6761, section 6.3.
    if (name === 'localhost' || name.endsWith('.localhost')) return ['127.0.0.1', '::1']
    const conf = this.#config.resolvConf()
    const failures: unknown[] = []
    for (const candidate of searchNames(host, conf)) {
      try {
        return await queryServers(conf, (channel) => queryAddresses(channel, candidate))
      } catch (error) {
        failures.push(error)
      }
    }
    // The C library would query the same servers, so it is skipped while they are unresponsive.
    if (this.#config.hasOtherSources() && !failures.some(isTimeout)) return this.#queryLibc(host)
    throw toLookupError(host, failures)
  }

  async namesOf(address: string): Promise<readonly string[]> {
    const listed = this.#config.hosts().names.get(address)
    if (listed !== undefined) return listed
    return queryServers(this.#config.resolvConf(), (channel) => channel.resolvePtr(reverseName(address))).catch(
      (error: unknown) => {
        throw toLookupError(address, [error])
      },
    )
  }

  /** Runs one lookup at a time, so that at most one of libuv's threads is ever held. */
  #queryLibc(host: string): Promise<readonly string[]> {
    const result = this.#libcQueue.then(() => this.#libc.addressesOf(host))
    this.#libcQueue = Promise.allSettled([result])
    return result
  }
}

/**
 * Returns the first positive response of any server. "No such name" counts only once all earlier servers have failed: a
 * public server that is listed as a fallback does not know internal names.
 *
 * Each transmission uses its own c-ares channel, because c-ares discards a late response once it has retransmitted the
 * query.
 */
async function queryServers({ servers, deadlineMs }: ResolvConf, query: Query): Promise<readonly string[]> {
  const channels: Resolver[] = []
  const errors: unknown[] = []
  let deadline: NodeJS.Timeout | undefined
  let retransmission: NodeJS.Timeout | undefined
  const queryServer = async (server: string): Promise<readonly string[]> => {
    const channel = new Resolver({ timeout: deadlineMs, tries: 1 })
    // `setServers` drops the zone of a link-local address; c-ares keeps it when it reads resolv.conf itself.
    if (!server.includes('%')) channel.setServers([server])
    channels.push(channel)
    return query(channel)
  }
  try {
    return await new Promise((resolve, reject) => {
      let sent = 0
      const transmit = (): void => {
        const position = sent % servers.length
        clearTimeout(retransmission)
        retransmission = setTimeout(transmit, retransmitMs * 2 ** Math.floor(sent++ / servers.length))
        queryServer(servers[position] ?? '').then(resolve, (error: unknown) => onError(position, error))
      }
      const onError = (position: number, error: unknown): void => {
        if (errorCode(error) === 'ECANCELLED' || deadline === undefined) return
        errors[position] = error
        const deciding = servers.findIndex((_, each) => errors[each] === undefined || isNegative(errors[each]))
        if (deciding >= sent) transmit()
        else if (deciding >= 0 && errors[deciding] !== undefined) reject(errors[deciding])
        else if (deciding < 0 && !errors.some(isTimeout)) reject(error)
      }
      const timeout = Object.assign(new Error(`no response within ${deadlineMs} ms`), { code: 'ETIMEOUT' })
      deadline = setTimeout(() => reject(errors.find(isNegative) ?? timeout), deadlineMs)
      transmit()
    })
  } finally {
    clearTimeout(deadline)
    clearTimeout(retransmission)
    deadline = undefined
    for (const channel of channels) channel.cancel()
  }
}

async function queryAddresses(channel: Resolver, name: string): Promise<readonly string[]> {
  const queries = [channel.resolve4(name), channel.resolve6(name)]
  const settled = Promise.allSettled(queries)
  const isFound = await Promise.any(queries).then(
    () => true,
    () => false,
  )
  const timer = isFound ? setTimeout(() => channel.cancel(), otherFamilyMs) : undefined
  const results = await settled
  clearTimeout(timer)
  const addresses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  if (addresses.length > 0) return addresses
  const errors: unknown[] = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
  throw errors.find((error) => !isNegative(error)) ?? errors[0] ?? lookupError(name, 'ENOTFOUND')
}

/** The name of an address's PTR record (RFC 1035, section 3.5; RFC 3596, section 2.5). */
export function reverseName(address: string): string {
  if (isIP(address) === 4) return `${address.split('.').reverse().join('.')}.in-addr.arpa`
  const canonical = new URL(`http://[${address.replace(/%.*/, '')}]`).hostname.slice(1, -1)
  const [head = [], tail = []] = canonical.split('::').map((part) => (part === '' ? [] : part.split(':')))
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
  const nibbles = groups.flatMap((group) => [...group.padStart(4, '0')])
  return `${nibbles.reverse().join('.')}.ip6.arpa`
}

/** The server responded that the name does not exist or has no such record, or the name is not a valid one. */
function isNegative(error: unknown): boolean {
  return isNotFound(error) || errorCode(error) === 'ENODATA' || errorCode(error) === 'EBADNAME'
}

function isTimeout(error: unknown): boolean {
  return errorCode(error) === 'ETIMEOUT'
}

function toLookupError(name: string, failures: readonly unknown[]): Error {
  const temporary = failures.find((error) => !isNegative(error))
  if (temporary === undefined) return lookupError(name, 'ENOTFOUND')
  const reason = isTimeout(temporary) ? 'no response from DNS' : `DNS query failed with ${errorCode(temporary)}`
  return lookupError(name, 'EAI_AGAIN', reason)
}
