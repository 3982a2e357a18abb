/** Roles that no user holds. They record facts in the replicated state, in a form that etcd and every release can store. */

/** Followed by the owner of a declaration. See `operations/access/ledger.ts`. */
export const ledgerRolePrefix = 'keelson-declared:'

/** Exists from a restore until the controller has applied the declared users. See `server/managed/restore-hold.ts`. */
export const restoreHoldRole = 'keelson-restore-hold'
