/** The fields of a declaration. The parser accepts exactly these, and `access apply --help` prints them with their meanings. */

const permissions = 'a list of permissions'
const escaped = 'true makes \\xNN in the names of keys stand for a byte'

export const fieldTable = {
  'the top level': {
    owner: "a name for this file, so that --prune removes only this file's users, roles and quotas",
    auth: 'the users and roles',
    quotas: 'the quotas, by prefix',
  },
  auth: {
    enabled: 'true creates root and enables authentication; false never disables it',
    users: 'the users, by name',
    roles: 'the roles, by name',
  },
  'a user': {
    passwordFile: 'the file with the password, relative to the declaration',
    passwordEnv: 'the environment variable with the password',
    certificate: 'true if the user has no password, and logs in with a client certificate',
    roles: 'a list of role names',
    permissions,
    absent: 'true deletes the user, even one created by hand, and overrides the other fields',
  },
  'a role': { permissions },
  'a permission': {
    prefix: 'covers the keys that start with this text; * is not a wildcard',
    key: 'covers this key, instead of a prefix',
    rangeEnd: 'with key, covers the keys up to but not including this one',
    access: 'read, write or readwrite',
    escaped,
  },
  'a quota': {
    bytes: 'the total size of the current keys and values, such as 1Gi',
    keys: 'the number of current keys',
    writeBytesPerSecond: 'the size of the keys and values put each second',
    escaped,
  },
} as const

/** The table as help text. */
export function describeFields(): string {
  const groups = Object.entries(fieldTable).map(([place, fields]) => {
    const lines = Object.entries(fields).map(([name, meaning]) => `  ${name.padEnd(21)}${meaning}`)
    return [`Fields of ${place}:`, ...lines].join('\n')
  })
  return groups.join('\n\n')
}
