/** Reads the source's users and roles from its snapshot, because only a snapshot contains the password hashes. */

import { Role, User } from '../../../generated/authpb/auth.ts'
import type { SourceAuth } from '../../../generated/keelson/replica.ts'
import { AuthStore } from '../../../state/auth/auth-store.ts'
import type { BackupState } from '../../../state/etcd-database/open-snapshot.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { spaceRange } from '../../../storage/engine/keyspace.ts'

export async function readAuth(snapshot: BackupState): Promise<SourceAuth> {
  const store = new AuthStore(new RowCounter())
  await store.restore(snapshot)
  const readRows = async (space: 'users' | 'roles'): Promise<Buffer[]> => {
    const values: Buffer[] = []
    for await (const rows of snapshot.scan(spaceRange(space))) values.push(...rows.map(({ value }) => value))
    return values
  }
  return {
    enabled: store.enabled,
    revision: store.revision,
    users: (await readRows('users')).map((row) => User.decode(row)),
    roles: (await readRows('roles')).map((row) => Role.decode(row)),
  }
}
