/** Copies the source's users and roles whenever they change. Only a snapshot contains the password hashes. */
import { Role, User } from '../../../generated/authpb/auth.ts'
import type { SourceAuth } from '../../../generated/keelson/replica.ts'
import { AuthStore } from '../../../state/auth/auth-store.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { spaceRange } from '../../../storage/engine/keyspace.ts'
import type { BackupState } from '../../member/start/import-backup.ts'
import type { LeaderContext } from '../leader-context.ts'
import { remotePollIntervalMs } from '../progress.ts'
import { type AuthStatus, isSameAuth, type RemoteMember } from '../remote/remote-member.ts'

export async function copyAuthForever(
  { local, logger }: LeaderContext,
  source: RemoteMember,
  signal: AbortSignal,
): Promise<never> {
  // The source's status that caused the last download. The snapshot may not match that status, but downloading it again
  // would not help until the status changes.
  let downloadedFor: AuthStatus | undefined
  for (;;) {
    const status = await source.readAuthStatus()
    if (!isSameAuth(status, local.member.machine.auth) && !(downloadedFor && isSameAuth(status, downloadedFor))) {
      logger.info('users or roles have changed at the source; downloading a snapshot to copy them')
      await using snapshot = await source.connection.readSnapshot({ signal })
      const auth = await readAuth(snapshot)
      signal.throwIfAborted()
      await local.commitChanges({ auth })
      downloadedFor = status
    }
    await local.sleep(remotePollIntervalMs, signal)
  }
}

async function readAuth(snapshot: BackupState): Promise<SourceAuth> {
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
