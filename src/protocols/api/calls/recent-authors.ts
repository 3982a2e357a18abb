/**
 * Remembers who sent each of the recent writes that this member proposed, in a fixed amount of memory.
 *
 * A ring that is indexed by revision holds the serial number of each revision's author, and a second ring holds the
 * authors. An author is forgotten when either ring wraps. Recording a write therefore stores one integer.
 */
import { type CallOrigin, type Client, type ClientDetails, describeClient } from '../../../resources/clients.ts'

/** Four bytes each. Revisions that came through other members take a slot too. */
export const rememberedRevisions = 2 ** 20
/** Distinct combinations of client, address, certificate and user agent. */
export const rememberedAuthors = 4096

export type WriteAuthor = ClientDetails | 'leaseExpiry'

const unknownSerial = 0
const leaseExpirySerial = 1

export class RecentAuthors {
  /** Called for each revision that a lease expiry creates on this member's initiative. */
  onLeaseExpiry: ((revision: number, lease: bigint) => void) | undefined
  /** Allocated by the first write, because a proxy has none. */
  #serials: Uint32Array | undefined
  #latestRevision = 0
  readonly #authors: (ClientDetails | undefined)[] = []
  #nextSerial = leaseExpirySerial + 1
  readonly #serialByKey = new Map<string, number>()
  /** Saves describing the client again for each write on a connection. Only the user agent can differ between those. */
  readonly #latestByClient = new WeakMap<Client, { readonly userAgent: string | undefined; readonly serial: number }>()

  recordWrite(revision: number, client: Client, call: CallOrigin): void {
    const userAgent = call.metadata('user-agent')
    let latest = this.#latestByClient.get(client)
    if (latest === undefined || latest.userAgent !== userAgent || !this.#isRemembered(latest.serial)) {
      latest = { userAgent, serial: this.#intern(describeClient(client, call)) }
      this.#latestByClient.set(client, latest)
    }
    this.#store(revision, latest.serial)
  }

  recordLeaseExpiry(revision: number, lease: bigint): void {
    this.#store(revision, leaseExpirySerial)
    this.onLeaseExpiry?.(revision, lease)
  }

  /** Returns undefined if another member proposed the revision, or if its author is forgotten. */
  find(revision: number): WriteAuthor | undefined {
    if (!this.#covers(revision)) return undefined
    const serial = this.#serials?.[revision % rememberedRevisions] ?? unknownSerial
    if (serial === leaseExpirySerial) return 'leaseExpiry'
    return serial !== unknownSerial && this.#isRemembered(serial)
      ? this.#authors[serial % rememberedAuthors]
      : undefined
  }

  #covers(revision: number): boolean {
    return revision <= this.#latestRevision && revision > this.#latestRevision - rememberedRevisions
  }

  #isRemembered(serial: number): boolean {
    return serial >= this.#nextSerial - rememberedAuthors
  }

  #store(revision: number, serial: number): void {
    if (this.#serials === undefined || revision - this.#latestRevision >= rememberedRevisions) {
      this.#serials = new Uint32Array(rememberedRevisions)
      this.#latestRevision = revision
    }
    // The slots of the skipped revisions still hold the authors of the previous lap.
    while (this.#latestRevision < revision) this.#serials[++this.#latestRevision % rememberedRevisions] = unknownSerial
    if (this.#covers(revision)) this.#serials[revision % rememberedRevisions] = serial
  }

  #intern(author: ClientDetails): number {
    const key = authorKey(author)
    const known = this.#serialByKey.get(key)
    if (known !== undefined) return known
    const serial = this.#nextSerial++
    const replaced = this.#authors[serial % rememberedAuthors]
    if (replaced !== undefined) this.#serialByKey.delete(authorKey(replaced))
    this.#authors[serial % rememberedAuthors] = author
    this.#serialByKey.set(key, serial)
    return serial
  }
}

function authorKey({ id, certificateName, address, userAgent }: ClientDetails): string {
  return JSON.stringify([id, certificateName, address, userAgent])
}
