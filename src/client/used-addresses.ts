import { formatHostPort, type HostPort } from '../base/address.ts'

/** The addresses behind a name change over time, so the oldest are forgotten. */
const addressesMax = 64

/**
 * Makes new connections to one name take turns among its addresses. gRPC would always select the first address that accepts
 * a connection, even if its member is cut off from the others. A position in the list would not do, because DNS may
 * return the addresses in a different order each time.
 */
export class UsedAddresses {
  /** Least recently used first. */
  #used: readonly string[] = []

  add(address: HostPort): void {
    const added = formatHostPort(address)
    this.#used = [...this.#used.filter((each) => each !== added), added].slice(-addressesMax)
  }

  /** Returns the unused addresses in the given order, and then the others, least recently used first. */
  sort(addresses: readonly HostPort[]): HostPort[] {
    const rank = (address: HostPort): number => this.#used.indexOf(formatHostPort(address))
    return addresses.toSorted((a, b) => rank(a) - rank(b))
  }

  copy(): UsedAddresses {
    const copy = new UsedAddresses()
    copy.#used = this.#used
    return copy
  }
}
