/** Makes the simulated members treat their directories as release 0.6 does: they store, announce and check no ID. */
import { type Patch, patch } from '../../../support/patch.ts'

const isOld = 'globalThis.simulatesRelease06'

export const release06Patches: readonly Patch[] = [
  patch(
    'server/member/identity/own-directory.ts',
    'await writeDirectoryFile(',
    `if (!${isOld}) await writeDirectoryFile(`,
  ),
  patch(
    'server/member/member.ts',
    'const directoryAnnouncement = ',
    `const directoryAnnouncement = ${isOld} ? undefined : `,
  ),
  patch(
    'server/member/supervisor/directory-check.ts',
    'DirectoryClaim | undefined {',
    `DirectoryClaim | undefined { if (${isOld}) return undefined;`,
  ),
]

/** Call it only while no member runs. */
export function simulateRelease06(isActive: boolean): void {
  Object.assign(globalThis, { simulatesRelease06: isActive })
}
