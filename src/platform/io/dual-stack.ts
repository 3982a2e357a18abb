/**
 * In Go, and therefore in etcd, listening on `0.0.0.0` covers both IPv4 and IPv6. In Node it covers only IPv4, so drop
 * the host: Node then listens on both, or on IPv4 if IPv6 is unavailable.
 */
export function toDualStack<T extends object>(address: T): T | Omit<T, 'host'> {
  if (!('host' in address) || address.host !== '0.0.0.0') return address
  const { host: _wildcard, ...rest } = address
  return rest
}

/** Converts an IPv4-mapped address such as `::ffff:10.0.0.1`, which dual-stack sockets report, to `10.0.0.1`. */
export function unmapIpv4(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '')
}
