/** The state of replication between this cluster and another. Problems appear among the cluster's findings. */
import type { ClusterReplica, ClusterUpdate } from '../../messages.ts'
import { CompareHashes } from '../dialogs/operations.tsx'
import { formatCount, formatMs, formatQuantity, formatSeconds, formatTimestamp } from '../formats/units.ts'
import { DialogButton } from '../ui/action.tsx'
import { Badge, Card, Facts, type Tone } from '../ui/parts.tsx'

const tones: Readonly<Record<string, Tone>> = { fencing: 'warn', demoting: 'warn', diverged: 'bad' }
const roleTitles = { source: 'Source', target: 'Target', 'former source': 'Former source' } as const

function listFacts({
  role,
  endpoints,
  reachable,
  contactTimeMs,
  remoteRevision,
  lag,
  clients,
  promotedRevision,
}: ClusterReplica) {
  return {
    [roleTitles[role]]: endpoints.join(', '),
    Connection: (
      <>
        {reachable ? <Badge tone="good">connected</Badge> : <Badge tone="warn">not connected</Badge>}{' '}
        {!reachable && contactTimeMs > 0 && <small>last contact {formatTimestamp(contactTimeMs)}</small>}
      </>
    ),
    ...(remoteRevision > 0 && { [`${roleTitles[role]} revision`]: formatCount(remoteRevision) }),
    ...(role === 'former source' && { 'Promoted at revision': formatCount(promotedRevision) }),
    ...(lag && {
      Lag: (
        <>
          {lag.ms < 60_000 ? formatMs(lag.ms) : formatSeconds(lag.ms / 1000)}{' '}
          <small>{formatQuantity(lag.revisions, 'revision')}</small>
        </>
      ),
    }),
    ...(clients && { 'Other clients of the source': clients }),
  }
}

export function Replica({ replica }: ClusterUpdate) {
  if (replica === undefined) return null
  const actions = (
    <>
      <Badge tone={tones[replica.phase] ?? 'good'}>{replica.phase}</Badge>
      {replica.lag && replica.reachable && (
        <DialogButton admin opens={<CompareHashes {...replica} />}>
          Compare hashes
        </DialogButton>
      )}
    </>
  )
  return (
    <section class="replica" aria-label="Replica">
      <Card title="Replica" actions={actions}>
        <Facts facts={listFacts(replica)} />
      </Card>
    </section>
  )
}
