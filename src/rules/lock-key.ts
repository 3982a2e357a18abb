/**
 * True if the key is a client's place in a lock or an election. etcd's recipes, the Lock and Election services and this project's
 * client all name it `NAME/LEASE`, with the ID of the key's own lease in hex.
 */
export function isLockKey(key: string, lease: bigint): boolean {
  return lease !== 0n && key.endsWith(`/${lease.toString(16)}`)
}
