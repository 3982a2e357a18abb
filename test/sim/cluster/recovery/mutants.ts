/** Bugs that leave a condition without a way out. `../mutants.ts` explains `BROKEN`. */
import type { PassingFault } from '../../../support/fault-schedule.ts'
import { type Patch, patch } from '../../../support/patch.ts'

const supervisor = 'server/member/supervisor/supervisor.ts'

export const mutants: Readonly<Record<string, { readonly patch: Patch; readonly foundBy: PassingFault }>> = {
  'serving-member-keeps-read-error': {
    patch: patch(supervisor, 'if (!isIntact ||', "if ((BROKEN && condition.is('damaged')) || !isIntact ||"),
    foundBy: 'read errors',
  },
  'halted-member-keeps-read-error': {
    patch: patch(
      supervisor,
      'isHalted !== condition.isHalted',
      '(BROKEN && isHalted) || isHalted !== condition.isHalted',
    ),
    foundBy: 'read errors',
  },
  'bad-row-costs-the-vote': {
    patch: patch('server/member/open-state.ts', 'if (!isStateDamage(error)', 'if (BROKEN || !isStateDamage(error)'),
    foundBy: 'restarts with bad rows',
  },
  'member-without-keys-is-no-witness': {
    patch: patch(
      'server/member/history/readings.ts',
      'const rows = await',
      'if (BROKEN) throw loadFailure; const rows = await',
    ),
    foundBy: 'restarts with bad rows',
  },
}
