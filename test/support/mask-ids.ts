/**
 * Replaces the member, cluster and lease IDs in the output of etcdctl or keelsonctl with `<id>`.
 *
 * A member ID is a hash, and is printed without its leading zeros. Some messages pad it with spaces instead. An ID
 * differs from a 32-bit hash in decimal by having more than ten digits, which all but one in 16 million have.
 */
export function maskIds(text: string): string {
  return text.replaceAll(/( ?) *\b[0-9a-f]{11,16}\b/g, '$1<id>')
}
