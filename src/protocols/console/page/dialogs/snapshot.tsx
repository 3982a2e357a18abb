/** Downloads a snapshot, after a warning if it may be outdated. */
import { displayText, encodeText } from '../../../../operations/key-files/bytes.ts'
import { formatSnapshotWarning } from '../../../../rules/snapshot-doubt.ts'
import { routes, type SnapshotCheck } from '../../messages.ts'
import { call, loadSession, session } from '../server/requests.ts'
import { FormDialog, openDialog } from '../ui/dialog.tsx'
import { Notice } from '../ui/parts.tsx'

/**
 * A snapshot can be larger than the browser's memory, so the browser downloads it from a link. The page cannot see that
 * request fail, and therefore checks the session first.
 */
async function requireAdmin(): Promise<void> {
  await loadSession()
  if (!session().admin) throw new Error('Nothing was downloaded. A snapshot needs a user with the root role.')
}

function startDownload(): void {
  Object.assign(document.createElement('a'), { href: routes.snapshot, download: '' }).click()
}

function OutdatedSnapshot({ doubt }: { doubt: string }) {
  const work = async () => {
    await requireAdmin()
    startDownload()
    return 'The download has started. The snapshot may lack acknowledged writes.'
  }
  return (
    <FormDialog title="The snapshot may be outdated" action="Download anyway" onlyReads work={work}>
      <Notice tone="warn">{displayText(encodeText(formatSnapshotWarning(doubt)))}.</Notice>
      <p>Prefer the console of a member that is up to date. Do not replace a newer backup with this snapshot.</p>
    </FormDialog>
  )
}

export async function downloadSnapshot(): Promise<void> {
  await requireAdmin()
  const { doubt } = await call<SnapshotCheck>(routes.snapshotCheck)
  if (doubt === undefined) startDownload()
  else openDialog(<OutdatedSnapshot doubt={doubt} />)
}
