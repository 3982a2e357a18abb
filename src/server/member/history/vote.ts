import { assert } from '../../../base/assert.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'

export function isMajorityOf(voters: readonly bigint[], ids: readonly bigint[]): boolean {
  return voters.filter((id) => ids.includes(id)).length >= majoritySize(voters.length)
}

/** Asks members one question, groups them by their responses, and finds the majority. */
export class Vote<Response extends string | number> {
  readonly #voters: readonly bigint[]
  readonly #responses = new Map<bigint, Response>()
  readonly #pending = new Map<bigint, Promise<void>>()

  /** @param voters the members that count towards a majority */
  constructor(voters: readonly bigint[]) {
    this.#voters = voters
  }

  /** Sends the requests at once. A member abstains if its request resolves with undefined. */
  ask(ids: readonly bigint[], request: (id: bigint) => Promise<Response | undefined>): void {
    for (const id of ids) {
      const counted = request(id).then((response) => {
        this.#pending.delete(id)
        if (response !== undefined) this.#responses.set(id, response)
      })
      this.#pending.set(id, counted)
    }
  }

  /** Records a response that is known without a request. The response to a request takes precedence, even a later one. */
  cast(id: bigint, response: Response): void {
    if (!this.#responses.has(id)) this.#responses.set(id, response)
  }

  /** Waits for all requests, or until `isDecided` holds after a response. Rejects if a request rejects. */
  async wait(isDecided: () => boolean = () => false): Promise<void> {
    while (this.#pending.size > 0 && !isDecided()) await Promise.race(this.#pending.values())
  }

  get pending(): bigint[] {
    return [...this.#pending.keys()]
  }

  get responses(): ReadonlyMap<bigint, Response> {
    return this.#responses
  }

  get groups(): Map<Response, bigint[]> {
    return new Map([...this.#responses.values()].map((response) => [response, this.membersWith(response)]))
  }

  membersWith(response: Response): bigint[] {
    return [...this.#responses].flatMap(([id, each]) => (each === response ? [id] : []))
  }

  /** The response of a majority of the voters, if there is one. */
  get majority(): Response | undefined {
    const majorities = [...this.groups].filter(([, ids]) => isMajorityOf(this.#voters, ids))
    assert(majorities.length <= 1, 'a vote has at most one majority', majorities)
    return majorities[0]?.[0]
  }
}
