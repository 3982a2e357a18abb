/** The RBAC permissions that `kubectl keelson` uses. A call to the API server that has no row here does not compile. */

const backupReaders = '`backups`, `restore`, `cleanup`, `set-aside` and `revert --from-snapshot`'
const backupTakers = '`backup`, `cleanup` and `set-aside`'
const reports = '`doctor` and `k8s status`'

/** By resource and verb, the end of the sentence "The plugin uses it to". */
export const permissionTable = {
  pods: {
    list: 'find the pods of the release',
    get: `find the member that \`--pod\` names, and to run \`kubectl exec\` for ${backupReaders}`,
    create: `start the temporary pod of ${backupReaders}`,
    delete: `remove the temporary pod of ${backupReaders}`,
  },
  'pods/portforward': { create: 'reach the members and the archiver' },
  // kubectl makes this call, and reports a denial itself.
  'pods/exec': { create: `read the volumes and the backups for ${backupReaders}` },
  'pods/log': { get: `print the log of the Job for ${backupTakers}` },
  secrets: {
    get: "log in with the release's client certificate and root's password, and to read a backup's private key",
  },
  configmaps: {
    list: `read the controller's conditions for ${reports}`,
    get: 'read the state of the cluster for `restore`, `cleanup`, `set-aside` and `revert --from-snapshot`',
    patch: 'ask the controller for a `restore`',
  },
  leases: { get: `check that a controller is running, for ${reports}` },
  cronjobs: { get: 'read the settings and the health of the snapshots, for every command on backups' },
  deployments: { get: 'read the settings and the health of the archiver, and to find the controller' },
  jobs: {
    list: `read the health of the snapshots for ${reports}`,
    create: `take a snapshot for ${backupTakers}`,
    get: `wait for the snapshot of ${backupTakers}`,
  },
  persistentvolumeclaims: {
    list: 'find the volumes that a scale-down has left, for `cleanup`',
    get: "check whether a temporary pod can mount a member's volume",
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, string>>>>

type Table = typeof permissionTable

/** A row of the table, in the words of `kubectl auth can-i`. */
export type Permission = {
  [Resource in keyof Table]: {
    readonly verb: keyof Table[Resource]
    readonly resource: Resource
    /** The object, if a Role can restrict the call to it. */
    readonly name?: string
    /** An alternative for a user who cannot get the permission. */
    readonly otherwise?: string
  }
}[keyof Table]

/** Tells a user whom the API server has denied a call what to ask for, and why. */
export function describeMissingPermission({ verb, resource, name, otherwise }: Permission, namespace: string): string {
  const purposes: Readonly<Record<string, string>> = permissionTable[resource]
  const object = name === undefined ? resource : `${resource}/${name}`
  const alternative = otherwise === undefined ? '' : `, or ${otherwise}`
  return `You need the permission to ${verb} ${object} in namespace ${namespace}${alternative}. The plugin uses it to ${purposes[verb]}.`
}
