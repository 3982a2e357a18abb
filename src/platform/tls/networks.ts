/** The IP ranges of a name constraint. A network is an address of 4 or 16 bytes, followed by a mask of the same length. */

export function isNetwork(bytes: Buffer): boolean {
  const mask = [...maskOf(bytes)].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  return (bytes.length === 8 || bytes.length === 32) && /^1*0*$/.test(mask)
}

/** As in Go, only an IPv4-mapped network contains IPv4-mapped addresses, and it contains no others. */
export function containsAddress(network: Buffer, ip: Buffer): boolean {
  return (
    network.length === 2 * ip.length &&
    isMapped(addressOf(network)) === isMapped(ip) &&
    ip.every((byte, i) => ((byte ^ network.readUInt8(i)) & network.readUInt8(ip.length + i)) === 0)
  )
}

/**
 * True if Go finds `ip` in one of the networks. Go sorts the outermost networks by address, and tests only the nearest
 * one below `ip`. It can therefore miss a network such as `10.0.0.9/8`, whose address is not its lowest.
 */
export function isPermittedAddress(networks: readonly Buffer[], ip: Buffer): boolean {
  let nearest: Buffer | undefined
  for (const network of networks.filter(({ length }) => length === 2 * ip.length).sort(Buffer.compare)) {
    if (nearest !== undefined && addressOf(network).compare(ip) > 0) break
    if (nearest === undefined || !containsNetwork(nearest, network)) nearest = network
  }
  return nearest !== undefined && containsAddress(nearest, ip)
}

function containsNetwork(outer: Buffer, inner: Buffer): boolean {
  const mask = maskOf(inner)
  const highest = Buffer.from(addressOf(inner).map((byte, i) => byte | ~mask.readUInt8(i)))
  return containsAddress(outer, addressOf(inner)) && containsAddress(outer, highest)
}

const addressOf = (network: Buffer): Buffer => network.subarray(0, network.length / 2)
const maskOf = (network: Buffer): Buffer => network.subarray(network.length / 2)
const mappedPrefix = Buffer.from('00000000000000000000ffff', 'hex')
const isMapped = (ip: Buffer): boolean => mappedPrefix.equals(ip.subarray(0, mappedPrefix.length))
