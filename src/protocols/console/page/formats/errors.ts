/** Rewrites the member's error messages for people. */

const explanations: readonly (readonly [RegExp, string])[] = [
  [/^permission denied$/, 'Permission denied.'],
  [
    /^mvcc: required revision has been compacted$/,
    'A compaction has removed this revision. The Keys screen shows the revisions that remain, and older values are only in backups.',
  ],
  [
    /^requested lease not found$/,
    'This lease does not exist. It may have expired or been revoked. The Leases screen lists the current ones.',
  ],
  [
    /^request is too large$/,
    'The request exceeds the size limit. Use a smaller value, or raise --max-request-bytes on the members.',
  ],
  [/^mvcc: required revision is a future revision$/, 'This revision does not exist yet. Choose an earlier one.'],
  [
    /^mvcc: database space exceeded$/,
    'The database is full. Delete unused keys, and compact under Operate. By default, the NOSPACE alarm then clears by itself.',
  ],
  [/^no leader$/, 'The cluster has no leader. Check its members under Cluster.'],
  [/^request timed out/, 'The request timed out, and a write may still take effect. Check the members under Cluster.'],
  [/^revision of auth store is old$/, 'Users or roles changed during the request. Try again.'],
]

/** Removes gRPC's wrapping and the server's name, and explains the errors that etcd words tersely. */
export function describeError(message: string): string {
  const bare = message.replace(/^(rpc error: code = \w+ desc = |etcdserver: |keelson: |auth: )+/, '')
  const explanation = explanations.find(([pattern]) => pattern.test(bare))?.[1]
  return explanation ?? (bare === message ? message : bare.charAt(0).toUpperCase() + bare.slice(1))
}

export function isPermissionDenied({ message }: Error): boolean {
  return /permission denied\.?$/i.test(message)
}
