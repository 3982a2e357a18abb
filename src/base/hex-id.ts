/** Formats a 64-bit id as etcd does: lower-case hex without padding. */
export function hexId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16)
}
