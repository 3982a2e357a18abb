/** What a member reports about damage to its state, and what it advises if it cannot repair that damage. */

/** A disk that damages the state more often than this is failing, and further repairs would only hide that. */
export const repairsPerDayMax = 3

const obstacleTexts = {
  disabled: '--auto-repair is false',
  alone: 'the cluster has no other member',
  tooFrequent: `it was repaired ${repairsPerDayMax} times within a day, so its disk is probably failing`,
  oldPeers: 'its peers run a release before 0.4, which cannot supply a repair',
  noSpace: 'its disk has no space for a second copy of the state',
  transfersFail: "the transfers of a peer's state keep failing",
} as const

export type RepairObstacle = keyof typeof obstacleTexts

export interface RepairStatus {
  /** A member that is `waiting` has no healthy peer yet. In that phase and in `impossible`, it may still serve. */
  readonly phase: 'healthy' | 'waiting' | 'repairing' | 'impossible'
  /** Empty if the member is healthy. */
  readonly damage: string
  readonly obstacle?: RepairObstacle | undefined
  /** The repairs that were ever completed in this data directory. */
  readonly repairs: number
}

const restoreCommand = "restore a backup or this data directory with 'keelsonctl snapshot restore'"

export const waitingAdvice =
  'start the other members, and the repair begins by itself. After an I/O error that has passed, restart this member. ' +
  `If it was removed from the cluster, add it again with an empty data directory. If no healthy member is left, ${restoreCommand}`

/** The commands that replace a member under a new ID. */
export function replacementAdvice(name: string, peerUrls: readonly string[]): string {
  return (
    `replace this member: find the ID of ${name} with 'keelsonctl member list', run 'keelsonctl member remove ID' and ` +
    `'keelsonctl member add ${name} --peer-urls=${peerUrls.join(',')}', then start it with an empty data directory and ` +
    `the printed settings. Keep the old directory until then. Without a quorum of other members, ${restoreCommand}`
  )
}

export function describeObstacle(obstacle: RepairObstacle): string {
  return obstacleTexts[obstacle]
}

export function adviceFor(obstacle: RepairObstacle, name: string, peerUrls: readonly string[]): string {
  if (obstacle === 'alone') return `keep a copy of the data directory, and ${restoreCommand}`
  const replace = replacementAdvice(name, peerUrls)
  if (obstacle === 'disabled') return `restart with --auto-repair=true, or ${replace}`
  if (obstacle === 'noSpace')
    return `free space or enlarge the disk, and the repair begins by itself. Otherwise ${replace}`
  return obstacle === 'oldPeers' ? `upgrade one peer, or ${replace}` : `check the disk, then ${replace}`
}

/** The member can neither run on its state nor repair it. */
export class RepairImpossible extends Error {
  override readonly name = 'RepairImpossible'
  readonly obstacle: RepairObstacle

  constructor(obstacle: RepairObstacle, damage: string) {
    super(`${damage.replace(/\.$/, '')}. This member cannot repair itself: ${describeObstacle(obstacle)}`)
    this.obstacle = obstacle
  }
}
