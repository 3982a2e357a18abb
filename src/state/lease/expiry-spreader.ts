/**
 * Spreads out lease expiries on a new leader, so that no more leases expire in one second than can be revoked in that
 * time. The excess moves to the next second with free capacity.
 */
const expiriesPerSecond = 750

export class ExpirySpreader {
  /** The number of expiries scheduled in each second. */
  readonly #expiries = new Map<number, number>()
  /** Maps each full second to a later second to try instead. */
  readonly #nextCandidate = new Map<number, number>()

  /** Reserves and returns an expiry time no earlier than `ms`. */
  place(ms: number): number {
    const wanted = Math.floor(ms / 1000)
    const second = this.#findFreeSecond(wanted)
    const expiries = (this.#expiries.get(second) ?? 0) + 1
    this.#expiries.set(second, expiries)
    if (expiries === expiriesPerSecond) this.#nextCandidate.set(second, second + 1)
    return second === wanted ? ms : second * 1000
  }

  #findFreeSecond(wanted: number): number {
    let second = wanted
    for (let later = this.#nextCandidate.get(second); later !== undefined; later = this.#nextCandidate.get(second))
      second = later
    // Path compression: otherwise many leases with the same deadline would each walk over all the full seconds.
    for (let at = wanted; at < second; ) {
      const next = this.#nextCandidate.get(at) as number
      this.#nextCandidate.set(at, second)
      at = next
    }
    return second
  }
}
