/**
 * Limits concurrent Explorer calls. A user without the root role may use half of a limit, so other users can still
 * work. All such users together may use three quarters, so an administrator can always investigate.
 */
import { Code } from '../../../rules/errors.ts'
import { failure } from '../calls/service.ts'

/** The number of calls in progress, keyed by their row in the member's `limits` table. `surveys` is all calls except Search. */
export type ExplorerCallCounts = Record<'surveys' | 'searches', number>

export const explorerCallsMax: Readonly<ExplorerCallCounts> = { surveys: 32, searches: 4 }

const oneUserShare = 1 / 2
const restrictedUsersShare = 3 / 4

export class ExplorerCallLimiter {
  readonly #running: ExplorerCallCounts
  /** One user name for each call in progress by a user without the root role. */
  readonly #restricted: Record<keyof ExplorerCallCounts, string[]> = { surveys: [], searches: [] }

  /** @param running updated in place, so that metrics can read the counts */
  constructor(running: ExplorerCallCounts) {
    this.#running = running
  }

  /**
   * Counts a call, and returns the function to call once when it finishes.
   * @param restrictedUser undefined for an administrator, or if authentication is disabled
   * @throws Failure if a limit is reached
   */
  acquire(kind: keyof ExplorerCallCounts, restrictedUser: string | undefined): () => void {
    const bound = explorerCallsMax[kind]
    const users = this.#restricted[kind]
    const check = (count: number, max: number, scope: string): void => {
      if (count < max) return
      const calls = kind === 'searches' ? 'key searches' : 'Explorer calls'
      throw failure(Code.ResourceExhausted, `keelson: ${count} ${calls} are already running ${scope}: try again`)
    }
    check(this.#running[kind], bound, 'on this member')
    if (restrictedUser !== undefined) {
      check(users.filter((user) => user === restrictedUser).length, bound * oneUserShare, 'for this user')
      check(users.length, bound * restrictedUsersShare, 'for users without the root role')
      users.push(restrictedUser)
    }
    this.#running[kind]++
    return () => {
      this.#running[kind]--
      if (restrictedUser !== undefined) users.splice(users.indexOf(restrictedUser), 1)
    }
  }
}
