/** Locks and elections, with their holder or leader and their waiters. */
import { LockOpen } from 'lucide-preact'
import { escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { type LockClaim, type LockQueue, type LocksResponse, routes } from '../../messages.ts'
import { Revoke } from '../dialogs/leases.tsx'
import { trimSplitEnd } from '../formats/cut.ts'
import { buildPageUrl, type PageLocation } from '../formats/page-url.ts'
import { describeTime } from '../formats/revision-times.ts'
import { formatQuantity, formatSeconds } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { hiddenKeysText, loadLease } from '../server/leases.ts'
import { call, session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { AuthorOf, useAuthors } from '../ui/author.tsx'
import { Field, NavigationForm } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Empty, Facts, Heading, KeyLink, KeyText, Notice } from '../ui/parts.tsx'
import { Table, useShowMore } from '../ui/table.tsx'
import { formatTimeLeft, LeaseLink } from './leases.tsx'

const pollMs = 3000

/** Kept small, because each lock on the screen polls its holder's lease. */
const locksShown = 10
const otherKeysShown = 10
/** The most that a member returns. */
const authorsMax = 1000

function Holder({ lock, claim }: { lock: LockQueue; claim: LockClaim }) {
  const load = useLoad((signal) => loadLease(claim.lease, signal), claim.lease, pollMs)
  return (
    <Loaded load={load}>
      {(lease) => {
        const others = lease.keys?.filter((key) => key !== claim.key) ?? []
        const list = (
          <ul>
            {others.slice(0, otherKeysShown).map((key) => (
              <li key={key}>
                <KeyLink bytes={decodeBase64(key)} />
              </li>
            ))}
            {others.length > otherKeysShown && (
              <li>and {formatQuantity(others.length - otherKeysShown, 'more key')}</li>
            )}
          </ul>
        )
        const facts = {
          'Held since': `${describeTime(int64ToNumber(lock.acquired_ms), int64ToNumber(lock.acquired_error_ms))} (revision ${lock.acquired_revision})`,
          "Holder's lease": `${formatTimeLeft(lease)} of ${formatSeconds(int64ToNumber(lease.grantedTTL))}`,
          'Other keys of the lease': lease.keysHidden ? hiddenKeysText : others.length === 0 ? 'none' : list,
        }
        return <Facts facts={facts} />
      }}
    </Loaded>
  )
}

function Queue({ lock }: { lock: LockQueue }) {
  const { claims } = lock
  const name = decodeBase64(lock.name)
  const isElection = claims.some(({ value }) => value !== undefined)
  const revisions = claims.slice(0, authorsMax).map(({ create_revision }) => create_revision)
  const authors = useAuthors(revisions)
  const authorOf = ({ create_revision: revision }: LockClaim) =>
    revisions.includes(revision) ? <AuthorOf revision={revision} load={authors} /> : '–'
  const holder = lock.blocked_by === undefined ? claims[0] : undefined
  const waiters = claims.filter((claim) => claim !== holder)
  const first = <Badge tone="good">{isElection ? 'leads' : 'holds'}</Badge>
  return (
    <Card
      title={<KeyText bytes={name} />}
      actions={
        <span class="muted">
          {isElection ? 'Election' : 'Lock'}, {waiters.length} waiting
        </span>
      }
    >
      {holder && <Holder lock={lock} claim={holder} />}
      {lock.blocked_by !== undefined && (
        <Notice tone="warn">
          Every claim waits for <KeyLink bytes={decodeBase64(lock.blocked_by)} />, which is an older key below this
          name.
        </Notice>
      )}
      <Table
        label={escapeBytes(name)}
        rows={claims}
        empty="No current holder."
        columns={{
          Place: (claim) => (claim === holder ? first : <Badge>waits, no. {waiters.indexOf(claim) + 1}</Badge>),
          ...(session().admin && { Author: authorOf }),
          Lease: ({ lease }) => <LeaseLink id={lease} />,
          Requested: ({ time_ms, time_error_ms, create_revision }) => (
            <>
              {describeTime(int64ToNumber(time_ms), int64ToNumber(time_error_ms))}{' '}
              <small>revision {create_revision}</small>
            </>
          ),
          ...(isElection && {
            Candidate: ({ value }: LockClaim) => <KeyText bytes={trimSplitEnd(decodeBase64(value))} />,
          }),
          Actions: ({ lease }) => (
            <DialogButton kind="danger" opens={<Revoke id={lease} />}>
              Revoke lease
            </DialogButton>
          ),
        }}
      />
    </Card>
  )
}

export function LocksScreen({ path }: PageLocation) {
  const load = useLoad((signal) => call<LocksResponse>(routes.locks, { prefix: btoa(path) }, signal), path, pollMs)
  const [shown, more] = useShowMore(load.value?.locks ?? [], locksShown)
  return (
    <>
      <Heading title="Locks and elections" about="Lock holders, election leaders and their waiters, in order." />
      <NavigationForm action="Show" to={(fields) => buildPageUrl('locks', parseEscaped(fields('path')))}>
        <Field label="Prefix" name="path" initial={escapeBytes(path)} placeholder="all keys" />
      </NavigationForm>
      {load.value?.more && <Notice tone="warn">The list is truncated. Enter a prefix to see the rest.</Notice>}
      <Loaded load={load}>
        {({ locks }) =>
          locks ? (
            shown.map((lock) => <Queue key={lock.name} lock={lock} />)
          ) : (
            <Empty icon={LockOpen}>
              No lock is held and no election is running{!session().admin && ' among the keys that you may read'}.
            </Empty>
          )
        }
      </Loaded>
      {more}
    </>
  )
}
