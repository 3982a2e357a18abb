/** The exit codes of a member. `keelson --help` and the operations guide list them from here. */

/** The failures that need an operator's decision. A restart does not help, so each has its own code. */
export const startupExitCodes = {
  badFlags: 2,
  wrongCluster: 3,
  removed: 4,
  membersDisagree: 5,
  incompatibleVersion: 6,
  dataLost: 7,
} as const

/** 130 and 143 are the codes that a shell reports after SIGINT and SIGTERM. */
type MemberExitCode = 0 | 1 | (typeof startupExitCodes)[keyof typeof startupExitCodes] | 130 | 143

export interface ExitHelp {
  readonly meaning: string
  readonly remedy?: string
}

export const exitCodeHelp: Readonly<Record<MemberExitCode, ExitHelp>> = {
  0: { meaning: 'The member was stopped by a signal, or was removed from the cluster while it ran.' },
  1: { meaning: 'The settings conflict, or another error has occurred.', remedy: 'Read the last log line.' },
  [startupExitCodes.badFlags]: {
    meaning: 'The flags cannot be parsed, or --join or --force-new-cluster was rejected.',
    remedy: 'Correct the command line, as the last message says.',
  },
  [startupExitCodes.wrongCluster]: {
    meaning:
      "The member's data belongs to another cluster than its peers' data, or was restored with another --bump-revision.",
    remedy: 'Correct the data directory or the peer URLs, or restore the member again.',
  },
  [startupExitCodes.removed]: {
    meaning: 'The member was removed from the cluster.',
    remedy: 'Move its data directory aside, and add it as a new member.',
  },
  [startupExitCodes.membersDisagree]: {
    meaning: '--initial-cluster does not match the cluster that the member is joining.',
    remedy: 'Use the list that `member add` printed.',
  },
  [startupExitCodes.incompatibleVersion]: {
    meaning: "The program's version is incompatible with the cluster's, usually because it is older.",
    remedy: 'Install the version that the other members run.',
  },
  [startupExitCodes.dataLost]: {
    meaning: "The member's data is missing, outdated, or different from the cluster's.",
    remedy: 'Follow the last log line. Do not delete the data directory, which may hold the only copy of some writes.',
  },
  130: { meaning: 'SIGINT arrived while the program was still loading.' },
  143: { meaning: 'SIGTERM arrived while the program was still loading.' },
}
