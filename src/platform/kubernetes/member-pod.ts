/** What the chart puts into a member's pod for `keelsonctl`. `kubectl keelson` finds the same Secrets through the pod's spec. */

export const memberPod = {
  container: 'keelson',
  /** Holds the member's client URL. */
  urlVariable: 'KEELSONCTL_MEMBER_URL',
  /** The files are `ca.crt`, `tls.crt` and `tls.key`. */
  clientTls: { volume: 'client-tls', path: '/tls/client' },
  /** While a CA is replaced, this annotation holds that `ca.crt`, and the volume is a projection. */
  trustedCasAnnotation: 'keelson/trusted-client-cas',
  /** The files are `password`, and `username` unless the user is root. */
  login: { volume: 'login', path: '/login' },
  /** The age private key for restores. */
  restoreIdentity: { volume: 'restore-identity', file: 'identity' },
} as const

/** Appended to the StatefulSet's name, for the Secret in which the controller copies root's login. No member mounts it. */
export const rootCopySuffix = '-root-copy'

/** An editor or `echo` may add a byte order mark and final line breaks to a file or a Secret. Neither is part of its value. */
export function trimSecret(text: string): string {
  return text.replace(/^\ufeff|[\r\n]+$/g, '')
}

/** Returns the login that the files of the volume `login` describe, if any. */
export function parseLogin(read: (file: string) => string | undefined): { user: string; password: string } | undefined {
  const password = trimSecret(read('password') ?? '')
  return password === '' ? undefined : { user: trimSecret(read('username') ?? 'root'), password }
}
