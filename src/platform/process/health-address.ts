/** Where the image's health check reaches the server. See `health-socket.ts`. */

export const healthPath = '/health'

/** Containers that share a network also share abstract names, but each has its own mount namespace. */
export function healthSocketAddress(): string {
  return `\0keelson-health-${process.getBuiltinModule('node:fs').readlinkSync('/proc/self/ns/mnt')}`
}
