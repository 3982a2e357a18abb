/** Undoes authentication and declared users. `undo.ts` describes the method. */
import { commandOutput } from '../../support/run-command.ts'
import { waitForControllerCondition, waitForControllerEvent } from '../controller-status.ts'
import { archiveIsCurrent, environment, type Row, release, testUndo, withClient } from './undo.ts'

const shop = 'auth.users.shop.permissions[0].prefix=/shop/,auth.users.shop.permissions[0].access=readwrite'
const authIsOn = () => waitForControllerEvent(release.plane, 'AccessApplied', /enable authentication/)
const authIsUndeclared = () => waitForControllerCondition(release.plane, 'AccessSynced', /^AuthUndeclared: /)

async function disableAuthAsAdvised(): Promise<void> {
  const advice = await authIsUndeclared()
  await commandOutput('bash', ['-c', advice.replace(/.*run: /, '')], { env: environment() })
  await waitForControllerCondition(release.plane, 'AccessSynced', /^Synced: /)
  await withClient(undefined, (client) => client.put('/open', 'yes'))
}

const rows: readonly Row[] = [
  {
    feature: 'authentication',
    upgrades: [['auth.enabled=true', shop]],
    whenOn: authIsOn,
    whenUndone: authIsUndeclared,
    login: 'keelson-user-shop',
    afterwards: disableAuthAsAdvised,
  },
  {
    feature: 'authentication with an existing Secret',
    from: [shop, 'auth.enabled=false', 'backup.archive.enabled=true,backup.archive.every=1s'],
    upgrades: [['auth.enabled=true,auth.existingSecret=own-root']],
    prepare: () => release.plane.kubectl('create', 'secret', 'generic', 'own-root', '--from-literal=password=mine'),
    whenOn: authIsOn,
    whenUndone: authIsUndeclared,
    login: 'keelson-user-shop',
    afterwards: () => archiveIsCurrent().then(disableAuthAsAdvised),
  },
  {
    feature: 'a user',
    from: ['auth.enabled=true'],
    upgrades: [[shop]],
    whenOn: () => waitForControllerEvent(release.plane, 'AccessApplied', /add user shop/),
    login: 'keelson-root',
    afterwards: () => waitForControllerEvent(release.plane, 'AccessApplied', /remove user shop/),
  },
]

testUndo(rows, { hasShortForm: true })
