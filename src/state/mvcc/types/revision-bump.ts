/** Added to the revision when a cluster may have lost writes. It is more than any cluster writes between two backups. */
export const defaultRevisionBump = 1_000_000_000
