/**
 * User and role commands with their expected output. The same steps run with `etcdctl` against Keelson, with `etcdctl`
 * against a real etcd, and with `keelsonctl`.
 */
import type { Step } from '../api/etcdctl-steps.ts'

const root = ['--user', 'root:rootpw']
const ann = ['--user', 'ann:annpw']

const failsWith = (text: string, status = 1) => ({ status, stderr: new RegExp(`Error: .*${text}`) })
const denied = failsWith('etcdserver: permission denied')
const empty = failsWith('etcdserver: user name is empty')
const wrong = failsWith('etcdserver: authentication failed, invalid user ID or password', 2)

/** Creates users and roles, and enables authentication. */
export const setUp: readonly Step[] = [
  { args: ['auth', 'status'], stdout: 'Authentication Status: false\nAuthRevision: 1\n' },
  { args: ['auth', 'enable'], ...failsWith('etcdserver: root user does not exist') },
  { args: ['user', 'add', 'root:rootpw'], stdout: 'User root created\n' },
  { args: ['user', 'add', 'root:rootpw'], ...failsWith('etcdserver: user name already exists') },
  { args: ['user', 'add', 'ann', '--interactive=false'], stdin: 'annpw\n', stdout: 'User ann created\n' },
  { args: ['user', 'add', 'cert', '--no-password'], stdout: 'User cert created\n' },
  { args: ['user', 'add', `long:${'x'.repeat(73)}`], ...failsWith('bcrypt: password length exceeds 72 bytes') },
  { args: ['user', 'list'], stdout: 'ann\ncert\nroot\n' },
  { args: ['role', 'add', 'r'], stdout: 'Role r created\n' },
  { args: ['role', 'add', 'r'], ...failsWith('etcdserver: role name already exists') },
  { args: ['role', 'grant-permission', 'r', 'readwrite', 'foo'], stdout: 'Role r updated\n' },
  { args: ['role', 'grant-permission', 'r', 'read', 'a', 'c'], stdout: 'Role r updated\n' },
  { args: ['role', 'grant-permission', 'r', 'read', 'c', 'e'], stdout: 'Role r updated\n' },
  { args: ['role', 'grant-permission', 'r', 'write', '--prefix', 'w/'], stdout: 'Role r updated\n' },
  { args: ['role', 'grant-permission', 'r', 'read', '--from-key', 'zz'], stdout: 'Role r updated\n' },
  { args: ['role', 'grant-permission', 'r', 'read', 'b', 'a'], ...failsWith('etcdserver: invalid auth management') },
  { args: ['role', 'grant-permission', 'x', 'read', 'a'], ...failsWith('etcdserver: role name not found') },
  {
    args: ['role', 'get', 'r'],
    stdout:
      'Role r\nKV Read:\n\t[a, c)\n\t[c, e)\n\tfoo\n\t[zz, <open ended>\nKV Write:\n\tfoo\n\t[w/, w0) (prefix w/)\n',
  },
  { args: ['user', 'grant-role', 'ann', 'r'], stdout: 'Role r is granted to user ann\n' },
  { args: ['user', 'grant-role', 'ann', 'r'], stdout: 'Role r is granted to user ann\n' },
  { args: ['user', 'grant-role', 'ann', 'x'], ...failsWith('etcdserver: role name not found') },
  { args: ['user', 'get', 'ann'], stdout: 'User: ann\nRoles: r\n' },
  { args: ['put', 'foo', 'bar'], stdout: 'OK\n' },
  { args: [...ann, 'auth', 'enable'], stdout: 'Authentication Enabled\n' },
  { args: ['auth', 'status'], stdout: 'Authentication Status: true\nAuthRevision: 13\n' },
]

/** What each user may do while authentication is enabled. */
export const denials: readonly Step[] = [
  { args: ['put', 'foo', 'x'], ...empty },
  { args: ['get', 'foo', '--consistency=s'], ...empty },
  { args: ['lease', 'grant', '100'], ...failsWith('etcdserver: user name is empty') },
  { args: ['member', 'list'], ...empty },
  { args: ['--user', 'ann:wrong', 'get', 'foo'], ...wrong },
  { args: ['--user', 'nobody:wrong', 'get', 'foo'], ...wrong },
  { args: ['--user', 'cert:wrong', 'get', 'foo'], ...failsWith('password was given for no password user', 2) },
  { args: [...ann, 'put', 'foo', 'baz', '--prev-kv'], stdout: 'OK\nfoo\nbar\n' },
  { args: [...ann, 'get', 'foo', '--consistency=s'], stdout: 'foo\nbaz\n' },
  { args: [...ann, 'get', 'foo', 'fop'], ...denied },
  { args: [...ann, 'get', 'a', 'e'], stdout: '' },
  { args: [...ann, 'get', 'a', 'f'], ...denied },
  { args: [...ann, 'get', '--from-key', 'zzz'], stdout: '' },
  { args: [...ann, 'get', '--from-key', 'z'], ...denied },
  { args: [...ann, 'put', 'w/1', 'x'], stdout: 'OK\n' },
  { args: [...ann, 'put', 'w/1', 'x', '--prev-kv'], ...denied },
  { args: [...ann, 'del', '--prefix', 'w/'], stdout: '1\n' },
  { args: [...ann, 'del', '--prefix', 'w/', '--prev-kv'], ...denied },
  { args: [...ann, 'txn'], stdin: 'value("foo") = "baz"\n\nput foo qux\n\nget foo\n\n', stdout: 'SUCCESS\n\nOK\n' },
  { args: [...ann, 'txn'], stdin: 'value("foo") = "qux"\n\nput foo 1\n\nput other 1\n\n', ...denied },
  { args: [...ann, 'txn'], stdin: 'value("other") = "qux"\n\nput foo 1\n\n\n', ...denied },
  { args: [...ann, 'member', 'list'] },
  { args: [...ann, 'endpoint', 'status'] },
  { args: [...ann, 'endpoint', 'health'] },
  { args: [...ann, 'alarm', 'list'], stdout: '' },
  { args: [...ann, 'member', 'add', 'x', '--peer-urls=http://127.0.0.1:1'], ...denied },
  { args: [...ann, 'compaction', '1'], ...denied },
  { args: [...ann, 'user', 'list'], ...denied },
  { args: [...ann, 'user', 'get', 'ann'], stdout: 'User: ann\nRoles: r\n' },
  { args: [...ann, 'user', 'get', 'root'], ...denied },
  { args: [...ann, 'role', 'get', 'root'], ...denied },
  { args: [...ann, 'role', 'add', 'x'], ...denied },
  { args: [...ann, 'endpoint', 'hashkv'], ...failsWith('') },
]

/** Root undoes the setup. */
export const tearDown: readonly Step[] = [
  { args: [...root, 'user', 'delete', 'root'], ...failsWith('etcdserver: invalid auth management') },
  { args: [...root, 'user', 'revoke-role', 'root', 'root'], ...failsWith('etcdserver: invalid auth management') },
  { args: [...root, 'role', 'delete', 'root'], ...failsWith('etcdserver: invalid auth management') },
  {
    args: [...root, 'role', 'get', 'root'],
    stdout: 'Role root\nKV Read:\n\t[, <open ended>\nKV Write:\n\t[, <open ended>\n',
  },
  { args: [...root, 'user', 'passwd', 'ann', '--interactive=false'], stdin: 'new\n', stdout: 'Password updated\n' },
  { args: [...ann, 'get', 'foo'], ...wrong },
  { args: ['--user', 'ann', '--password', 'new', 'get', 'foo', '--print-value-only'] },
  {
    args: [...root, 'role', 'revoke-permission', 'r', 'foo'],
    stdout: 'Permission of key foo is revoked from role r\n',
  },
  {
    args: [...root, 'role', 'revoke-permission', 'r', 'a', 'd'],
    ...failsWith('etcdserver: permission is not granted to the role'),
  },
  { args: [...root, 'role', 'delete', 'r'], stdout: 'Role r deleted\n' },
  { args: [...root, 'user', 'get', 'ann'], stdout: 'User: ann\nRoles:\n' },
  { args: [...root, 'user', 'revoke-role', 'ann', 'r'], ...failsWith('etcdserver: role is not granted to the user') },
  { args: [...root, 'user', 'delete', 'ann'], stdout: 'User ann deleted\n' },
  { args: [...root, 'user', 'delete', 'ann'], ...failsWith('etcdserver: user name not found') },
  { args: [...root, 'auth', 'disable'], stdout: 'Authentication Disabled\n' },
  { args: ['get', 'w/1'], stdout: '' },
]
