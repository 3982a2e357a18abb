/** Rewrites the member's error messages for people. */
import { addRemedy } from './remedies.ts'

/** Removes gRPC's wrapping and the server's name, and explains the errors that etcd words tersely. */
export function describeError(message: string): string {
  const bare = message.replace(/^(rpc error: code = \w+ desc = |etcdserver: |keelson: |auth: )+/, '')
  return addRemedy(message, bare === message ? message : bare.charAt(0).toUpperCase() + bare.slice(1))
}

export function isPermissionDenied({ message }: Error): boolean {
  return /permission denied\.?$/i.test(message)
}
