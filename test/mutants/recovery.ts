/** Faults that break the rules of src/server/member/repair/README.md. `npm run suite -- mutants 'rule 3'` runs those of one rule. */
import { findOwnTest, type Mutant, mutate } from './mutate.ts'

const running = 'repair/running-target'
const stateless = 'repair/stateless-target'
const source = 'repair/source'
const supervisor = 'supervisor/supervisor'
const installer = 'supervisor/state-installer'
const startCheck = 'history/start-check'
const historyCheck = 'history/history-check'
const claims = 'identity/claims'
const emptyPeers = 'supervisor/empty-peers'
const directoryCheck = 'supervisor/directory-check'
const opinion = 'history/opinion'
const promises = 'repair/promises'
const readError = 'repair/read-error'
const wayOut = 'condition/way-out'
const lateVolume = 'supervisor/late-volume'

// biome-ignore format: one row per fault
const faults: readonly (readonly [name: string, file: string, find: string, put: string, test: string])[] = [
  ['rule 1: a failed transfer stops the member', installer, '// Once step 2 has begun', 'await member?.stop() //', running],
  ['rule 1: the member reopens without verifying its log', running, '(await member.background.scrubber.prepareLogsForReopen())', '(true)', running],
  ['rule 2: a halted member stops appending', 'loop/storage-work', '!condition.permits.votes', '!condition.permits.applies', running],
  ['rule 2: a halted member never passes its log on', 'loop/consensus', ' && !isNeeded', '', running],
  ['rule 3: a member swaps without a permit', running, 'this.#needsPermit && !isBehind', 'false', running],
  ['rule 3: two members swap at once', 'members/leave-permits', '(this.#findSwapping() ?? id) !== id', 'false', source],
  ['rule 3: a restarting member counts for the quorum', source, '!leavePermits.isLeaving(voter)', 'true', source],
  ['rule 4: a follower supplies a state', source, "void {\n  if (!member.isLeader)", 'void {\n  if (false)', source],
  ['rule 4: a doubtful leader supplies a state', source, "member.condition.check('repairs')", 'undefined', source],
  ['rule 4: a CORRUPT alarm is ignored', 'dispatch-event', 'member.onAlarms()', '', source],
  ['rule 5: the state may lack an acknowledged entry', source, 'if (hasCheckedLog)', 'if (true)', source],
  ['rule 5: the member may vote again in the same term', 'repair/log-plan', 'vote : leader.id', 'vote : 0n', 'repair/log-plan'],
  ['rule 5: a member without a state counts for a membership change', 'members/voting-members', "logger.info('a connected", "voting.set(id, 'healthy'); logger.info('a connected", 'members/voting-members'],
  ['rule 5: a promotion costs the quorum', 'members/member-changes', ' ?? this.#checkQuorumAfter(change, voting)', '', 'members/member-changes'],
  ['rule 10: the only intact member is removed', 'members/voting-members', '!staying.some(mayBeIntact)', 'false', 'members/member-changes'],
  ['rule 5: a second snapshot follows the repair', 'loop/consensus', 'this.#node.reportStateSent(id, index)', ';', stateless],
  ['rule 6: an empty mount point counts as damage', 'host', 'await waitForVolumes(options)', '', lateVolume],
  ['rule 7: a snapshot replaces another history', installer, 'await member?.history.requireSameHistory(message.from)', '', supervisor],
  ['rule 7: only one side of a hash difference is suspect', 'history/full-comparison', 'majority.length === 0', 'false', supervisor],
  ['rule 7: an outvoted member starts again', supervisor, 'await history.appeal(verdict)', 'true', supervisor],
  ['rule 7: a member joins Raft before it compares', 'member', 'status.commit > bootstrapIndex', 'false', emptyPeers],
  ['rule 7: empty members outvote', 'history/comparison', '(await this.#isEmpty(id))', 'false', 'history/comparison'],
  ['rule 7: a majority with this member outvotes it', 'history/comparison', ' && !group.includes(this.#options.memberId)', '', historyCheck],
  ['rule 7: an uncommitted entry is compared', startCheck, 'Math.min(commit, report.lastIndex)', 'report.lastIndex', historyCheck],
  ['rule 7: a compaction lifts a verdict', opinion, 'modRevision === own.revision', 'true', opinion],
  ["rule 7: a sample lifts a scrub's verdict", startCheck, 'verdict.needsFullHash &&', 'false &&', supervisor],
  ['rule 7: a repair lifts a verdict without proof', installer, 'hasCompared = verdict === undefined &&', 'hasCompared =', stateless],
  ['rule 7: a comparison on another volume lets a repair delete the state', 'condition/markers', "instance === fields?.['instance']", 'true', stateless],
  ['rule 7: --force-new-cluster keeps the verdict', supervisor, 'await this.#markers.clearVerdict()', ';', supervisor],
  ['rule 8: a snapshot deletes a disputed state', supervisor, "case 'keepState':", "case 'keepState': break", supervisor],
  ['rule 8: a repair deletes a state that it cannot compare', installer, "comparison === 'unknown' && hasFiles", 'false', stateless],
  ['rule 9: clients see the member go back', 'supervisor/client-view', 'earlier?.appliedIndex ?? 0', '0', 'supervisor/client-view'],
  ['rule 9: a swap drops acknowledged entries', running, "swap(fit === 'keep')", 'swap(false)', running],
  ['rule 9: a swap drops acknowledged entries instead of waiting', running, "? 'restart' : 'wait'", "? 'restart' : 'restart'", promises],
  ['rule 9: a swap keeps a log that may contradict the state', running, "? 'restart' : 'wait'", "? 'restart' : 'keep'", promises],
  ['rule 9: a swap forgets the vote', running, 'senderTerm > term ? 0n : vote', '0n', promises],
  ['rule 9: a swap takes the current term for a new one', running, 'senderTerm > term ?', 'senderTerm >= term ?', promises],
  ['rule 9: a swap lowers the term', running, 'Math.max(term, senderTerm)', 'Math.min(term, senderTerm)', promises],
  ['rule 9: a swap stores another vote than it has checked', running, '    hardState,\n', '    hardState: { ...hardState, vote: 0n },\n', promises],
  ['rule 7: a reopen forgets a dispute', 'condition/transitions', 'finding.isSameState ?', 'false ?', readError],
  ['rule 10: the only member does not wait for its files', 'condition/transitions', 'awaitsFiles(after) &&', "awaitsFiles(after) && after.state !== 'haltedAlone' &&", wayOut],
  ['rule 10: a serving member does not wait for its files', 'condition/transitions', 'awaitsFiles(after) &&', "awaitsFiles(after) && after.state !== 'damaged' &&", wayOut],
  ['rule 10: a member resumes without verifying its tables', 'scrub/scrubber', 'this.#listTables(0)', '[]', readError],
  ['rule 10: a second read error goes unnoticed', supervisor, 'member.machine.engine.damage.clearReadError()', '', readError],
  ['rule 10: a damaged member writes no index checkpoint', 'member', '!this.condition.isHalted })', 'false })', 'open-state'],
  ['rule 10: a member without its keys is not halted', supervisor, 'store.loadFailure !== undefined', 'false', 'open-state'],
  ['rule 8: a member without its keys shows no rows', 'history/readings', 'await readNewestRows(state.engine, withValues)', '[]', 'open-state'],
  ['rule 7: an empty peer reaches a running member', emptyPeers, 'doubt === undefined', 'true', emptyPeers],
  ['rule 7: a repair asks an empty leader for its state', 'repair/repair', 'this.#options.peers.mayLackData(plan.leader.id)', 'false', emptyPeers],
  ['a member without a state doubts an empty peer for good', emptyPeers, 'isEmpty(evidence)', 'true', emptyPeers],
  ['rule 7: a lost row counts as another history', 'history/readings', 'hasLostRows(loadFailure)', 'false', 'open-state'],
  ['rule 10: an unreadable log exits the member', 'supervisor/unreadable-log', '!isLogUnreadable(error)', 'true', readError],
  ['rule 10: a damaged leader withholds its log', 'truncation/log-retention', 'isOnlySource?.()', 'false', running],
  ['directories: a record is ignored', 'identity/claims', 'contradicts(own, peer) || contradicts(peer, own)', 'false', directoryCheck],
  ['directories: only one side sees a contradiction', 'identity/claims', ' || contradicts(peer, own)) return', ') return', claims],
  ['directories: a quorum exits without being outnumbered', 'identity/claims', 'joined.length > voterCount', 'joined.length >= voterCount', claims],
  ['directories: a new ID is not stored', 'identity/own-directory', 'await own.store()', '', 'identity/own-directory'],
  ['directories: a start forgets the records in the log', 'identity/own-directory', 'index > appliedIndex', 'false', directoryCheck],
  ['directories: a damaged file counts', 'identity/directory-file', 'formatLine(file) === line', 'true', directoryCheck],
  ['directories: a new log inherits an ID', 'start/initialize-member', 'await removeDirectoryFile(files, directory)', '', directoryCheck],
  ['directories: a member without a state accepts any origin', supervisor, 'directories.useFile(file)', ';', directoryCheck],
  ['directories: an empty cluster removes the member with the data', directoryCheck, ' || hasStartedOver(own, peer)', '', directoryCheck],
  ['directories: a stream outlives the record against it', directoryCheck, '!this.rejects(id, peer)', 'true', directoryCheck],
  ['rule 7: an outvoted member votes', 'loop/storage-work', '!condition.permits.votes', "condition.is('diskFailed')", 'loop/consensus'],
]

export const recoveryMutants: readonly Mutant[] = faults.flatMap(([name, file, find, put, test]) =>
  mutate(`server/member/${file}.ts`, { [name]: [find, put] }, findOwnTest(`server/member/${test}`)),
)
