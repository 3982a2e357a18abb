/** The cluster knows this member by another data directory. Nothing is marked, so a start on the right one just works. */
export class WrongDirectory extends Error {
  override readonly name = 'WrongDirectory'

  constructor(evidence: string) {
    super(
      `this member has started without its data: ${evidence}. Mount its volume or correct --data-dir, and start it again. ` +
        'If that volume is lost, replace the member. ' +
        'Keep this directory, which may hold writes of its own. If the volumes of a majority are lost, recover the quorum from a member that has its data',
    )
  }
}
