/** Dialogs that grant and revoke a lease. */
import { useState } from 'preact/hooks'
import type { Int64 } from '../../messages.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { writeAndConfirm } from '../server/admin-write.ts'
import { decodeBase64, formatLeaseId } from '../server/etcd.ts'
import { hasLease, hiddenKeysText, loadLease, type VisibleLease } from '../server/leases.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues } from '../ui/form.tsx'
import { KeyText } from '../ui/parts.tsx'
import { PreviewDialog, type PreviewView } from '../ui/preview-dialog.tsx'
import { Table } from '../ui/table.tsx'

function newLeaseId(): Int64 {
  const [random = 0n] = crypto.getRandomValues(new BigUint64Array(1))
  return ((random >> 1n) | 1n).toString()
}

export function Grant() {
  // The page chooses the ID, so that a grant that is repeated after a lost response creates no second lease.
  const [ID] = useState(newLeaseId)
  const work = async (fields: FormValues) => {
    await writeAndConfirm('lease/grant', { ID, TTL: fields('ttl') }, () => hasLease(ID))
    location.assign(buildPageUrl('leases', formatLeaseId(ID)))
    return `Granted lease ${formatLeaseId(ID)}.`
  }
  return (
    <FormDialog title="New lease" action="Grant" recheck="inWork" work={work}>
      <Field label="Time to live, in seconds" name="ttl" type="number" initial={3600} required />
    </FormDialog>
  )
}

function describeKeys({ keys = [], keysHidden }: VisibleLease): string {
  return keysHidden ? 'hidden' : keys.toSorted().join()
}

/** etcd's API has no conditional revocation, so the keys are compared immediately before it is sent. */
export function Revoke({ id }: { id: Int64 }) {
  const name = formatLeaseId(id)
  // Without a way to skip the comparison, a lease whose keys change all the time could never be revoked.
  const [hasChanged, setChanged] = useState(false)
  const preview = (lease: VisibleLease): PreviewView => {
    const work = async (fields: FormValues) => {
      const current = await loadLease(id)
      if (current.grantedTTL === undefined) return `Lease ${name} has ended, and its keys are deleted.`
      if (fields('anyKeys') === '' && describeKeys(current) !== describeKeys(lease)) {
        setChanged(true)
        throw new Error(
          'The lease was not revoked, because its keys have changed. Check the new list, then confirm again.',
        )
      }
      await writeAndConfirm('lease/revoke', { ID: id }, async () => !(await hasLease(id)))
      return `Revoked lease ${name}.`
    }
    if (lease.grantedTTL === undefined)
      return { body: <p>The lease has ended, and its keys are deleted.</p>, action: undefined, work }
    const body = (
      <>
        <p>Its keys are deleted, and its owner loses the locks and elections that it holds.</p>
        <Table
          label="Keys to delete"
          rows={lease.keys ?? []}
          empty={lease.keysHidden ? `Keys: ${hiddenKeysText}` : 'It has no keys.'}
          columns={{ Key: (key) => <KeyText bytes={decodeBase64(key)} /> }}
        />
        {hasChanged && <Checkbox name="anyKeys">Also delete keys that are attached after this list</Checkbox>}
      </>
    )
    return { body, action: 'Revoke', confirm: name, work }
  }
  return (
    <PreviewDialog title="Revoke the lease" load={(signal) => loadLease(id, signal)}>
      {preview}
    </PreviewDialog>
  )
}
