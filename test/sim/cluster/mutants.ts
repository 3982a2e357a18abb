/**
 * Deliberate bugs, patched into the sources during bundling. The simulation must detect each one.
 *
 * `BROKEN` is true only in that mutant's runs. All mutants therefore share one bundle, and V8 optimizes the member code
 * only once.
 */
import { assert, defined } from '../../../src/base/assert.ts'
import { type Patch, patch } from '../../support/patch.ts'

function respondBeforeSync(type: string): Patch {
  const early = `replies.filter(({ type, to }) => type === '${type}' && to !== this.#options.memberId)`
  return patch(
    'server/member/loop/storage-work.ts',
    'this.#appendsInFlight++',
    `this.#appendsInFlight++; if (BROKEN) this.#options.send(${early})`,
  )
}

export const mutants: Readonly<Record<string, readonly Patch[]>> = {
  'vote-before-sync': [respondBeforeSync('MsgVoteResp')],
  'acknowledgement-before-sync': [respondBeforeSync('MsgAppResp')],
  'log-never-synced': [patch('server/member/start-options.ts', 'options.config.unsafeNoFsync', 'BROKEN')],
  // A leader treats its own copy as a quorum.
  'apply-before-commit': [
    patch(
      'consensus/raft/raw-node.ts',
      'hasReady(): boolean {',
      "hasReady(): boolean { if (BROKEN && this.basicStatus().role === 'leader') this.core.log.commitTo(this.core.log.durable);",
    ),
  ],
  'log-cut-past-engine-sync': [
    patch('storage/engine/write-behind.ts', 'await this.#engine.sync()', 'if (!BROKEN) await this.#engine.sync()'),
  ],
  // A leader sends the entries that it reads from its disk without their commands.
  'old-entries-without-data': [
    patch(
      'storage/wal/reader.ts',
      'entries.push(record.entry)',
      "entries.push(BROKEN && record.entry.type === 'normal' ? { ...record.entry, data: Buffer.alloc(0) } : record.entry)",
    ),
  ],
  'watch-without-catch-up': [
    patch(
      'state/mvcc/watch/watch-hub.ts',
      'if (watcher.next > this.#store.revision) {',
      'if (BROKEN || watcher.next > this.#store.revision) {',
    ),
  ],
  'watch-with-wrong-previous-state': [
    patch('state/mvcc/types/change.ts', 'prevKv: this.previous', 'prevKv: BROKEN ? this.kv : this.previous'),
  ],
  // A new leader counts lease time from the start of its process.
  'lease-clock-reset-by-new-leader': [
    patch('state/lease/expiry.ts', 'fromMs: nowMs + extendMs', 'fromMs: BROKEN ? 0 : nowMs + extendMs'),
  ],
  'replaced-leader-renews': [
    patch(
      'server/member/leases/lessor.ts',
      '!this.#quorum.covers(requestedMs)',
      '(!BROKEN && !this.#quorum.covers(requestedMs))',
    ),
  ],
  'time-to-live-from-old-state': [
    patch('server/member/leases/lease-calls.ts', 'await confirmLeader()', 'await (BROKEN || confirmLeader())'),
  ],
  'renewal-misses-early-commit': [
    patch(
      'server/member/leases/lessor.ts',
      'this.#options.mayBeRevoked(id)',
      '(!BROKEN && this.#options.mayBeRevoked(id))',
    ),
  ],
  'time-to-live-misses-early-commit': [
    patch(
      'server/member/leases/lease-calls.ts',
      '|| mayHaveUnappliedWrites(id, withKeys)',
      '|| (!BROKEN && mayHaveUnappliedWrites(id, withKeys))',
    ),
  ],
  'read-misses-early-commit': [
    patch(
      'consensus/raft/early-commit.ts',
      'return Math.max(this.view.committed(),',
      'return BROKEN ? this.view.committed() : Math.max(this.view.committed(),',
    ),
  ],
  'read-trusts-old-storage-report': [
    patch('consensus/raft/early/held-reads.ts', 'report.round >= read.round', '(BROKEN || report.round >= read.round)'),
  ],
  'follower-read-without-quorum': [
    patch('consensus/raft/early/direct-reads.ts', 'return isQuorum(', 'return BROKEN || isQuorum('),
  ],
  'listener-commits-without-quorum': [
    patch(
      'consensus/raft/early/offer-receiver.ts',
      'return reachedByQuorum(',
      'return BROKEN ? Infinity : reachedByQuorum(',
    ),
  ],
  'read-served-by-earlier-round': [
    patch(
      'server/member/loop/reads.ts',
      'return rounds.splice(0, ',
      'return rounds.splice(0, BROKEN && rounds[0]?.context === context ? Infinity : ',
    ),
  ],
  'region-read-served-by-earlier-round': [
    patch(
      'server/member/loop/reads.ts',
      'function takeThrough({ rounds }: Lane, context: string): Round[] {',
      'function takeThrough({ rounds }: Lane, context: string): Round[] { if (BROKEN && rounds[0]?.context === context) return rounds.splice(0);',
    ),
  ],
  'leases-forgotten-by-new-leader': [
    patch('state/lease/expiry.ts', 'rest: leases.list()', 'rest: BROKEN ? [].values() : leases.list()'),
  ],
  'forwarded-write-done-twice': [
    patch('server/member/state/applied-proposals.ts', 'return isNew', 'return BROKEN || isNew'),
  ],
  'removed-member-votes': [
    patch(
      'server/member/state/state-machine.ts',
      'this.#confState = this.#context.applyConfChange(change)',
      'if (!BROKEN || !changes.some(({ type }) => /remove/i.test(type))) this.#confState = this.#context.applyConfChange(change)',
    ),
  ],
  'proposal-recorded-before-its-end': [
    patch(
      'server/member/state/state-machine.ts',
      'if (pause !== undefined) {',
      'if (pause !== undefined) { if (BROKEN) this.appliedProposals.record(entry.data);',
    ),
  ],
  'removal-applied-before-sync': [
    patch('server/member/loop/storage-work.ts', 'entries.some(isConfChange)', '!BROKEN && entries.some(isConfChange)'),
  ],
  'removed-member-leaves-at-once': [
    patch('server/member/members/cluster-members.ts', 'const delaysExit =', 'const delaysExit = !BROKEN &&'),
  ],
  'read-before-apply': [
    patch(
      'server/member/loop/reads.ts',
      ' && first.index <= this.#applied',
      ' && (BROKEN || first.index <= this.#applied)',
    ),
  ],
  'rights-cached-for-ever': [
    patch('state/auth/auth-store.ts', 'this.#grants.clear()', 'if (!BROKEN) this.#grants.clear()'),
  ],
  'lock-without-waiting': [
    patch(
      'protocols/api/locks/lock-queue.ts',
      'const olderKey = older.kv?.key',
      'const olderKey = BROKEN ? undefined : older.kv?.key',
    ),
  ],
  'proposal-bytes-leak': [
    patch(
      'server/member/loop/proposals.ts',
      'this.#bytes -= waiting.data.length',
      'if (!BROKEN) this.#bytes -= waiting.data.length',
    ),
  ],
  'proposals-without-bound': [
    patch('server/member/loop/proposer.ts', 'limits.proposals.bound', '(BROKEN ? Infinity : limits.proposals.bound)'),
  ],
  'apply-backlog-without-bound': [
    patch('server/member/requests/client-writes.ts', 'isBacklogged: () =>', 'isBacklogged: () => !BROKEN &&'),
    patch(
      'server/member/loop/proposer.ts',
      'limits.applyBacklog.bound',
      '(BROKEN ? Infinity : limits.applyBacklog.bound)',
    ),
  ],
  'write-behind-without-bound': [
    patch('server/member/state/state-machine.ts', '!this.#writeBehind.full', 'BROKEN || !this.#writeBehind.full'),
  ],
  'log-in-memory-without-bound': [
    patch(
      'server/member/truncation/log-truncator.ts',
      'bytes >= this.#bytesMax',
      'bytes >= (BROKEN ? Infinity : this.#bytesMax)',
    ),
  ],
  'progress-before-events': [
    patch(
      'state/mvcc/watch/watch-stream.ts',
      'if (!watcher.canReportProgress(revision)) return',
      'if (!BROKEN && !watcher.canReportProgress(revision)) return',
    ),
  ],
  'early-progress-before-events': [
    patch(
      'state/mvcc/watch/watch-stream.ts',
      'this.#full || !watcher.canReportProgress(revision)) continue\n      this.#sendProgress(watcher, revision)\n      sent++',
      'this.#full || (!BROKEN && !watcher.canReportProgress(revision))) continue; this.#sendProgress(watcher, revision); sent++',
    ),
  ],
  'cancel-ignored': [
    patch('protocols/api/services/watch.ts', 'this.#watches.cancel(', 'BROKEN || this.#watches.cancel('),
  ],
  'watch-without-previous-state': [
    patch('protocols/api/services/watch.ts', '          prevKv,', 'prevKv: prevKv && !BROKEN,'),
  ],
  'sort-always-ascends': [
    patch(
      'state/mvcc/read/range.ts',
      'return sortOrder === SortOrder.Descend',
      'return !BROKEN && sortOrder === SortOrder.Descend',
    ),
  ],
  'long-answer-changes-revision': [
    patch(
      'state/mvcc/read/range.ts',
      'this.#request, this.current, false)',
      'this.#request, BROKEN ? this.#state.revision : this.current, false)',
    ),
  ],
  'alarm-stays-after-compaction': [
    patch('server/member/space/space-quota.ts', 'this.#spaceFreedMs ??=', 'if (!BROKEN) this.#spaceFreedMs ??='),
  ],
  'forced-cluster-drops-its-tail': [
    patch(
      'server/member/start/force-new-cluster.ts',
      'isRemovalOf(memberId, entry) ?',
      '(BROKEN || isRemovalOf(memberId, entry)) ?',
    ),
  ],
  'send-queue-without-bound': [patch('consensus/peer/send-queue.ts', 'const fits =', 'const fits = BROKEN ||')],
  'appends-without-bound': [
    patch(
      'server/member/raft-config.ts',
      'limits.inflightMessages.bound',
      'BROKEN ? 512 : limits.inflightMessages.bound',
    ),
  ],
  'state-replaces-acknowledged-tail': [
    patch(
      'consensus/raft/accept.ts',
      ' || log.matches(anchor)',
      " || (log.matches(anchor) && !(BROKEN && 'confState' in anchor))",
    ),
  ],
  'renewal-overtakes-checkpoint': [
    patch('server/member/leases/lessor.ts', 'const proposed =', 'const proposed = BROKEN ? undefined :'),
  ],
  'later-term-told-once': [
    patch('server/member/loop/outbox.ts', 'response.reject || repeats', 'response.reject || (repeats && !BROKEN)'),
  ],
  'dead-transfer-is-waited-for': [
    patch(
      'consensus/peer/snapshot-receive.ts',
      '= options.isBlockingAnother()',
      '= !BROKEN && options.isBlockingAnother()',
    ),
    patch('consensus/peer/snapshot-send.ts', 'if (reachedMs === undefined', 'if (BROKEN || reachedMs === undefined'),
  ],
  'revert-keeps-new-keys': [
    patch(
      'operations/edits/plan.ts',
      'if (isSame(now, wanted)) this.unchanged++\n    else if (rules.keep',
      'if (BROKEN && !old) return; else if (isSame(now, wanted)) this.unchanged++\n    else if (rules.keep',
    ),
  ],
  'quota-usage-wrong-after-start': [
    patch(
      'state/prefix-quota/quotas.ts',
      'for (const _ of usage.count(counter))',
      'if (BROKEN) Object.assign(counter, { cursor: undefined, bytes: 1e6, keys: 1e3 }); for (const _ of usage.count(counter))',
    ),
  ],
  // The reservation holds no bytes, so only the final check of the queues notices.
  'bulk-job-keeps-reservation': [
    patch(
      'server/member/bulk/bulk-jobs.ts',
      'reservation.release()',
      'if (BROKEN) reservation.resize(0); else reservation.release()',
    ),
  ],
  'dns-result-kept-for-ever': [
    patch(
      'platform/io/dns/caching-resolver.ts',
      'const values = await this.#query(key)',
      'const values = (BROKEN && this.#results.get(key)?.values) || (await this.#query(key))',
    ),
    // A learned address would hide the bug.
    patch('consensus/peer/learned-address.ts', 'return hasHostName(url) ?', 'return !BROKEN && hasHostName(url) ?'),
  ],
  'full-disk-is-permanent': [
    patch(
      'server/member/supervisor/disk-recovery.ts',
      'if (isCancelled()) return',
      'if (BROKEN || isCancelled()) return',
    ),
  ],
  'install-not-finished-by-start': [
    patch('server/member/transfer/incoming-state.ts', 'if (wasCommitted) {', 'if (wasCommitted && !BROKEN) {'),
  ],
}

/** `runner/serve.ts` sets `simulatedMutant` for each run. */
export function patchesOf(names: readonly string[], table = mutants): Patch[] {
  return names.flatMap((name) =>
    defined(table[name], 'a mutant has its row', name).map(({ put, ...place }) => {
      assert(put.includes('BROKEN'), 'a patch leaves the runs of other mutants alone', name)
      return { ...place, put: put.replaceAll('BROKEN', `(simulatedMutant === '${name}')`) }
    }),
  )
}
