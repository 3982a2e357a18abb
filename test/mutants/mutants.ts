/**
 * Small faults that the unit tests must detect: a missing sync, a lagging position, a count that is not reduced, a lost
 * wake-up, a mistaken boundary, or a stale result that replaces newer state.
 */
import { accessMutants } from './access.ts'
import { backupMutants } from './backups.ts'
import { leaseMutants } from './leases.ts'
import { type Mutant, mutate } from './mutate.ts'
import { placementMutants } from './placement.ts'
import { podMutants } from './pod.ts'
import { recoveryMutants } from './recovery.ts'
import { restoreMutants } from './restore.ts'
import { sickMemberMutants } from './sick-member.ts'

function chunkIdWithout(field: string): [find: string, put: string] {
  return ['JSON.stringify(this.#runs)', `JSON.stringify(this.#runs.map((run) => ({ ...run, ${field}: 0 })))`]
}

export const mutants: readonly Mutant[] = [
  ...placementMutants,
  ...leaseMutants,
  ...backupMutants,
  ...recoveryMutants,
  ...restoreMutants,
  ...sickMemberMutants,
  ...mutate(
    'server/regions/tiers/tiers.ts',
    {
      'rule 5: a repaired member votes in its region': ['if (this.#abstention.isLocal) return', ''],
      'rule 5: a repaired member votes in the cluster': ['&& this.#abstention.isGlobal) return', '&& false) return'],
      'rule 5: a repaired member campaigns in its region': [' || this.#abstention.isLocal)', ')'],
      'rule 5: a repaired member campaigns in the cluster': [' || this.#abstention.isGlobal)', ')'],
    },
    'test/sim/regions/repaired-member.test.ts',
  ),
  ...mutate(
    'server/regions/tiers/abstention.ts',
    { 'rule 5: a repaired member abstains forever': ['this.#local.store.decided < ', '0 < '] },
    'test/sim/regions/repaired-member.test.ts',
  ),
  ...mutate('client/health.ts', {
    'the received position lags': ['this.#bytes = bytesReceived', ''],
    'an old grace period is kept': ['replaceAtMs = undefined', 'continue'],
  }),
  ...mutate('storage/engine/salvage/table-rows.ts', {
    'a deletion in a damaged block is trusted': ['yield isVerified ?', 'yield true ?'],
  }),
  ...mutate(
    'state/mvcc/watch/event-plan.ts',
    {
      'the pin is one revision late': ['kv.modRevision - 1', 'kv.modRevision'],
      'watchers with and without prev_kv share chunks': chunkIdWithout('hasPrevious'),
      'different revisions share chunks': chunkIdWithout('main'),
      'different keys share chunks': chunkIdWithout('sub'),
      'chunks of different lengths are shared': chunkIdWithout('count'),
      'a run mixes new and old keys': [' && run.hasPrevious === hasPrevious', ''],
      'every watcher gets previous values': ['watcher.prevKv && isKept', 'isKept'],
    },
    'src/protocols/api/responses/event-transfer.integration.test.ts',
  ),
  ...mutate('operations/retention/retention.ts', {
    'a deletion follows a partial comparison': ['mayDelete ? undefined : countedRows', 'countedRows'],
    'a deletion after denials follows a partial comparison': ['(mayDelete ? await', '(true ? await'],
    'an unreadable snapshot is deleted': ['signal.throwIfAborted()', 'return undefined'],
    'an unreadable snapshot is counted': ['else yield kept', 'else counted.push(snapshot.name)'],
    'one snapshot too few is kept': ['counted = [newest]', 'counted = [newest, newest]'],
    'the oldest snapshots are kept': ['older.pop()', 'older.shift()'],
    'the new snapshot is deleted': ['name !== newest', 'true'],
  }),
  ...mutate('server/member/truncation/log-truncator.ts', {
    'a marker does not wait for a flush': ['memtables?.track() ?? ', ''],
    'waiting markers have no bound': ['waitingLogFactor * this.#bytesMax', 'Infinity'],
    'a requested marker is not flushed': ["{ flush = 'now' }", "{ flush = 'none' }"],
    'a flush fills the disk': ['await memtables?.hasRoomToFlush()', 'true'],
  }),
  ...mutate('storage/engine/rocksdb/memtables.ts', {
    'a running flush counts as finished': [" - handle.property('num-entries-imm-mem-tables')", ''],
  }),
  ...mutate(
    'storage/engine/rocksdb/rocksdb.ts',
    { 'a copy lacks the writes of a lost log': ['this.liveFiles.lacksLog()', 'false'] },
    'src/storage/engine/rocksdb/memtables.integration.test.ts',
  ),
  ...mutate('storage/engine/rocksdb/files/log.ts', {
    'a lost log before a flush is no hole': ['lacksFirstLog || ', ''],
  }),
  ...mutate(
    'server/member/transfer/incoming-state.ts',
    { 'a new state is not flushed': ['await engine.memtables?.flush()', ''] },
    'src/server/member/log-cleanup.integration.test.ts',
  ),
  ...mutate(
    'server/member/member.ts',
    { 'a kept state is not flushed': ['await this.machine.engine.memtables?.flush()', ''] },
    'src/server/member/log-cleanup.integration.test.ts',
  ),
  ...mutate(
    'kubernetes/controller/plan/rolling-update.ts',
    { 'a damaged pod restarts while another voter is down': [' && alsoMissing.length === 0', ''] },
    'src/kubernetes/controller/plan/damage.test.ts',
  ),
  ...mutate('platform/tls/watched-files.ts', {
    'a lack of descriptors hides a renewal': ['if (isResourceShortage(error)) return this.#value', ''],
  }),
  ...accessMutants,
  ...podMutants,
  ...mutate('server/managed/former-members.ts', {
    'a member that was forced out is deleted': ['!isRemovedByQuorum || ', ''],
    'another history is deleted': [' || (await holdsOtherHistory(this.#files, this.#member))', ''],
  }),
  ...mutate(
    'kubernetes/controller/plan/plan.ts',
    { 'a kept volume is reclaimed': ['claim.isKept || ', ''] },
    'src/kubernetes/controller/plan/kept-volumes.test.ts',
  ),
  ...mutate('client/key-events.ts', {
    'the position lags after a lost watch': ['revision = header.revision + 1', 'revision = header.revision'],
  }),
  ...mutate('client/login.ts', {
    'an old rejection discards a new token': ['if (token === this.#token) ', ''],
    'a finished login stays pending': ['.finally(() => this.#pending.delete(endpoint))', ''],
    'a token outlasts authentication': ['this.#token = undefined', ''],
  }),
  ...mutate('client/probe.ts', {
    'an old rejection replaces a newer one': ['if (token === this.#read()) ', ''],
  }),
  ...mutate('client/stranded-calls.ts', {
    'a finished call is interrupted': ['if (link.calls.has(call)) ', ''],
  }),
  ...mutate(
    'consensus/raft/reads.ts',
    {
      'a reader in another term confirms the leader': ['readerTerm === term && ', ''],
      'the leader confirms itself': ['reader !== id && ', ''],
      'a minority confirms the leader': [' && isPairQuorum(config.voters, id, reader)', ''],
    },
    'test/raft/follower-reads.test.ts',
  ),
  ...mutate('operations/archive/chain-writer.ts', {
    'cut records still count': ['this.#recordBytes = 0', ''],
  }),
  ...mutate('operations/archive/clock.ts', {
    'the origin lags behind drift': ['if (!isStepped) this.#originMs = wallMs - monotonicMs', ''],
  }),
  ...mutate('operations/archive/outages.ts', {
    'an old confirmation replaces a newer one': [' || timeMs <= this.#confirmed.timeMs', ''],
    'an old confirmation of keys replaces a newer one': ['Math.max(this.#keysConfirmedMs, timeMs)', 'timeMs'],
    'a nested outage shortens the outer one': ['Math.max(last.toMs, outage.toMs)', 'outage.toMs'],
  }),
  ...mutate('operations/follower/follower.ts', {
    'an appended batch still counts as queued': ['this.#queueBytes -= bytes', ''],
  }),
  ...mutate('operations/follower/hash-check.ts', {
    'a lost compaction is not noticed': ['(compactRevision - 1)', '(compactRevision)'],
  }),
  ...mutate('operations/follower/revision-stream.ts', {
    'a fragment ends its revision': ['!isFragment && events.length > 0', 'events.length > 0'],
    'a progress notification ends a revision': ['!isFragment && events.length > 0', '!isFragment'],
    'a new watch starts at the first position': [
      'startRevision: this.#last + 1',
      'startRevision: this.#options.after + 1',
    ],
    'a fragment is read without room': ['await this.#options.waitForRoom?.(this.#partial)', 'void 0'],
  }),
  ...mutate('operations/follower/state-poller.ts', {
    'a stale list revokes a new lease': ['revoked: known.filter', 'revoked: copy.listLeases().filter'],
    'a lease is revoked before its keys are deleted': ['await reach(revision, signal)', ''],
    'a compaction overtakes its revision': ['await reach(compactRevision, signal)', ''],
    'the position of rereading lags': ['id > last', 'id >= last'],
  }),
  ...mutate('operations/follower/waiters.ts', {
    'a finished waiter stays registered': ['this.#waiters.delete(waiter)', ''],
  }),
  ...mutate('platform/telemetry/line-queue.ts', {
    'lines that arrive during a write get no flush': [
      'if (this.bytes > 0) this.#schedule()',
      'if (this.isFailing) this.#schedule()',
    ],
    'the buffer position is not reset': ['this.#bufferedBytes = 0', ''],
  }),
  ...mutate('protocols/activity/client-table.ts', {
    'a closed connection still counts': ["socket.once('close', () => this.#connections.delete(socket))", ''],
  }),
  ...mutate('protocols/activity/traffic-window.ts', {
    'the newest bucket fades instead of the oldest': ['((this.#bucket + 1) % buckets)]', 'this.#bucket]'],
  }),
  ...mutate('protocols/api/responses/chunked-range.ts', {
    'a chunk is sent twice': ['this.#prepared = undefined\n    return chunk', 'return chunk'],
    'closing keeps the memory': ['this.#read.release()', ''],
  }),
  ...mutate('protocols/api/responses/client-read.ts', {
    'a replaced reservation is not released': ['this.release()\n    this.#reservation', 'this.#reservation'],
    'a canceled read is not woken': ['this.#call.onCancel(cancel)', 'void 0'],
  }),
  ...mutate('protocols/api/responses/transfer.ts', {
    'returned values still count as remaining': ['this.#remainingBytes -= batch.memoryBytes', ''],
    'a finished range keeps its pin': ['this.#plan.close()', 'void 0'],
    'a read in flight loses its pin': ['this.#unreadBatches === 0 && ', ''],
    'a chunk does not wait for its turn': ['if (readsInTurn) await', 'if (false) await'],
    'values in memory are read ahead': ['while (this.#readsFromDisk && ', 'while ('],
    'read-ahead ignores the pool': ['const queued = this.#read.isPlentiful(fastChunkBytes)', 'const queued = true'],
    'closing keeps the memory of read-ahead': ['this.#chargeExtra(-extraBytes)', ''],
    'uploads make chunks small': ['hasRoomForLargeChunk', 'isPlentiful'],
    'a list gets a full share': ['listWeight = 2', 'listWeight = 1'],
    'JSON gets large chunks': ['!this.#isJson && ', ''],
  }),
  ...mutate('protocols/api/responses/shared-events.ts', {
    'small events are encoded twice': ['\n    small = []', ''],
  }),
  ...mutate('protocols/rpc/bridged-body.ts', {
    'an admitted upload gets no credit': ['() => this.#credit()', '() => {}'],
    'a consumed message keeps its upload': ['this.#upload?.release()', ''],
  }),
  ...mutate('protocols/rpc/grpc/chunk-slots.ts', {
    'a finished response keeps its slot': ['this.#holders.delete(response)', ''],
  }),
  ...mutate('protocols/rpc/grpc/upload.ts', {
    'an announced size is reserved whole': ['pool.isPlentiful(missingBytes)', 'true'],
    'a resumed upload waits again': ['this.#hasWaited || ', ''],
  }),
  ...mutate('protocols/rpc/http2/response-memory.ts', {
    'a sent allocation stays reserved': ['known.reservation.release()', ''],
    'a released allocation stays known': ['this.#allocations.delete(buffer)', ''],
  }),
  ...mutate('protocols/rpc/http2/stall-monitor.ts', {
    'earlier pauses extend the timeout': [' - since.pausedMs', ''],
    'an acknowledged probe stays pending': ['this.#probeSentMs = undefined', ''],
  }),
  ...mutate('protocols/rpc/http2/stream-windows.ts', {
    'an earlier acknowledgement narrows the window': ['this.#unacknowledged > 0 || ', ''],
    'open streams stay narrow': ['stream.receiveWindow += this.missingBytes', 'void 0'],
  }),
  ...mutate('resources/clients.ts', {
    'the client of an old token is reused': [' && latest.token === token', ''],
  }),
  ...mutate('resources/fair-queue.ts', {
    'a removed connection stays registered': [
      'for (const { connection } of emptied) connections.delete(connection)',
      '',
    ],
    'debts outlast an empty queue': ['this.#lanes.size > 1', 'false'],
  }),
  ...mutate('resources/input-turns.ts', {
    'remaining waiters are not woken': ['if (this.#waiting.size > 0) this.#schedule()', ''],
  }),
  ...mutate('resources/memory-pool.ts', {
    'shrinking wakes no waiter': ['if (change < 0) this.#scheduleWake()', ''],
    "a client's bytes are not reduced": ['ofClient.bytes += change', 'ofClient.bytes += Math.max(0, change)'],
    'a released reservation can be resized': ['if (!isOpen) return\n      assertCount', 'assertCount'],
    'a finished upload still counts as resumed': ['holding.countResumed(lane, -1)', 'void 0'],
    'the largest holder goes first': ['a.heldBytes - b.heldBytes', 'b.heldBytes - a.heldBytes'],
  }),
  ...mutate(
    'resources/memory-tally.ts',
    {
      'the reservation does not shrink': [
        'else this.#reservation.resize',
        'else if (bytes > 0) this.#reservation.resize',
      ],
      'a released reservation is reused': ['this.#reservation = undefined', ''],
    },
    'src/protocols/rpc/grpc/request-memory.test.ts',
  ),
  ...mutate('protocols/api/calls/recent-authors.ts', {
    'a replaced author keeps its serial': ['this.#serialByKey.delete(authorKey(replaced))', 'void 0'],
    'an old revision overwrites a newer one': ['if (this.#covers(revision)) this.#serials', 'this.#serials'],
  }),
  ...mutate('resources/work-scheduler.ts', {
    'the extra budget is not reset': ['this.#extraBudget = 0', ''],
    'inline work schedules no reset': [
      'this.#inlineCost += cost\n    this.#scheduleIteration()',
      'this.#inlineCost += cost',
    ],
  }),
  ...mutate('server/member/truncation/log-retention.ts', {
    'the first retained entry is released': ['forMembers - 1', 'forMembers'],
    'the kept log ignores the free space': ['Math.min(bytes, this.#roomBytes)', 'bytes'],
    'the first entry on disk does not count': ['<= index + 1', '<= index'],
  }),
  ...mutate('server/member/bulk/bulk-jobs.ts', {
    'a stopped job keeps its memory': ['reservation.release()', ''],
  }),
  ...mutate('state/cluster/directories.ts', {
    'the latest directory ID stays': ['a.index - b.index', 'b.index - a.index'],
  }),
  ...mutate('server/member/start/force-record.ts', {
    'a forgotten flag forces again': ['return false', 'return true'],
    'a start without the flag keeps the record': ['await files.remove(path)', ''],
  }),
  ...mutate('server/member/start/survey.ts', {
    'an unset peer URL means a copy': ['own.advertisePeerUrls.includes(unsetUrl)', 'false'],
    'a list from another cluster counts': ['clusterId !== expected', 'false'],
  }),
  ...mutate(
    'server/member/start/verdicts.ts',
    {
      'a member that has lost its data starts': ['f.listed.clientUrls.length > 0', 'false'],
      'a minority confirms a new member': ['f.responded + 1', 'f.responded + 2'],
      'a peer without a quorum proves a removal': ['!f.listsMember && f.hasQuorum', '!f.listsMember'],
      'a new cluster does not wait for the old one': ['(f) => f.bootstrapping', '() => false'],
    },
    'src/server/member/start/survey.test.ts',
  ),
  ...mutate(
    'server/member/start/verdicts.ts',
    {
      'a majority that is behind raises no doubt': ['(f) => f.isMajorityBehind', '() => false'],
      'an abstaining member votes once its opponent stops': ['(f) => f.isAbstaining', '() => false'],
    },
    'src/server/member/history/start-check-waits.test.ts',
  ),
  ...mutate(
    'consensus/peer/transport.ts',
    {
      'any process accepts a stream to a learned address': ['instance === this.instance', 'true'],
    },
    'test/peer/learned-address.test.ts',
  ),
  ...mutate('server/member/history/comparison.ts', {
    'a witness that fits both sides counts': ['if (await this.#contradictsAll(id, opponents, request)) ', ''],
    'a witness that fits both page hashes counts': [' && more.length === 0', ''],
    'lagging witnesses are not asked': ['this.#findWitnesses(vote, this.otherVoters)', '[]'],
    'an empty witness counts': ['if (!testimony.isEmpty) ', ''],
  }),
  ...mutate('server/member/leases/unapplied-revokes.ts', {
    'the position of an earlier term is kept': ['this.#scannedIndex = 0', ''],
    'the last visible entry is not read': ['index <= last', 'index < last'],
  }),
  ...mutate('server/member/loop/catch-up-appends.ts', {
    'a taken append still counts as held': ['this.#heldBytes -= memoryBytes(append)', 'this.#heldBytes -= 0'],
    'the last applied append still counts': ['<= applied', '< applied'],
    'an append at the commit index is not counted': ['index > commit', 'index >= commit'],
    'an append overtakes held ones': ['this.#held.length === 0 && ', ''],
  }),
  ...mutate('server/member/loop/group-commit.ts', {
    'the commit of the last entry wakes no proposal': ['commit >= this.#lastIndex', 'commit > this.#lastIndex'],
    'a submission without entries extends the deadline': [' || lastIndex === this.#lastIndex', ''],
    'a canceled timer still fires': ['this.#timer?.cancel()', ''],
  }),
  ...mutate('server/member/loop/write-admission.ts', {
    'a started write still counts as waiting': ['this.#waitingBytes -= write.bytes', ''],
    'a failed write still counts as waiting': ['this.#waitingBytes -= bytes', ''],
    'a finished write stays in the window': ['this.#admittedBytes -= bytes', ''],
    'a tick keeps canceled writes': ["this.#failWaiting('Canceled', ({ call }) => call.canceled)", ''],
  }),
  ...mutate('server/member/loop/write-window.ts', {
    'the lowest latency is stale': [
      'this.#lowestMs = latencyMs',
      'this.#lowestMs = Math.min(this.#lowestMs, latencyMs)',
    ],
    'the window never shrinks': ['this.#bytes *= shrinkFactor', 'return'],
    'the window exceeds its memory': ['this.#bytesMax())', 'Infinity)'],
  }),
  ...mutate('server/member/prefix-quota/write-rate-limiter.ts', {
    'a finished write stays reserved': ['share.bucket.reservedBytes -= share.bytes', 'void 0'],
    'the refill time lags': ['burstSeconds)\n    this.#refilledMs = nowMs', 'burstSeconds)'],
  }),
  ...mutate('server/member/transfer/file-sender.ts', {
    'sending rows does not reduce the failures': ['attempts.fileFailures--', ''],
    'an install does not erase the failures': ['this.#attempts.delete(to)', ''],
    'the time of the last attempt lags': ['attempts.lastStartMs = clock.monotonicMs()', ''],
  }),
  ...mutate('server/member/transfer/file-stream.ts', {
    'a file gets no final sync': ['await file.sync()', ''],
    'the directory is not synced': ['await files.syncDirectory(directory)', ''],
    'a failure of the last intermediate sync is ignored': ["stream's.\n    await syncing", "stream's."],
    'the synced position lags': ['synced = end', ''],
    'a chunk may cross the end of its file': ['chunk.value.length > bytes - at', 'chunk.value.length > bytes'],
  }),
  ...mutate('server/member/transfer/delivered-files.ts', {
    'a partial file is kept without a sync': ['file.sync().then', 'Promise.resolve().then'],
  }),
  ...mutate('server/member/transfer/receiver-space.ts', {
    'the checked position lags': ['checkedBytes = receivedBytes', ''],
  }),
  ...mutate(
    'state/mvcc/read/client-reads.ts',
    {
      'the keys of the first step are never kept': ['mayKeepKeys && ', 'false && '],
      'keys are kept while memory is short': ['mayKeepKeys && ', ''],
    },
    'src/protocols/api/responses/transfer.test.ts',
  ),
  ...mutate('state/mvcc/prefix-quota/prefix-table.ts', {
    'a removed prefix stays cached': [
      'entry.parent)\n    this.#lastKey = this.#lastMatch = undefined',
      'entry.parent)',
    ],
  }),
  ...mutate('state/mvcc/types/revision-pins.ts', {
    'a pin at the compact revision blocks': ['pinned < revision', 'pinned <= revision'],
    'a late pin is not notified': ['queueMicrotask(() => this.#notify(revision + 1))', 'void 0'],
  }),
  ...mutate('protocols/api/calls/early-progress.ts', {
    'early notifications never end': ['nowMs > (this.#untilMs.get(stream) ?? 0)', 'false'],
    'early notifications have no rate limit': ['pauseMs > 0', 'false'],
  }),
  ...mutate(
    'state/mvcc/watch/watch-stream.ts',
    {
      'an early notification has the revision of an event': [' && revision >= watcher.next', ''],
      'an early notification does not follow a round': ['    this.onPublished()\n', ''],
    },
    'src/protocols/api/calls/early-progress.test.ts',
  ),
  ...mutate(
    'tools/proxy/watch/shared-watch.ts',
    { 'any notification responds to a request': ['if (isRequestedProgress)', 'if (events.length === 0)'] },
    'src/tools/proxy/watch/watch-call.test.ts',
  ),
  ...mutate('state/mvcc/watch/unsynced-watchers.ts', {
    'a slice keeps its pin': ['unpin()', ''],
    'a watcher at the compact revision is canceled': [
      'watcher.next >= this.#state.compactRevision',
      'watcher.next > this.#state.compactRevision',
    ],
  }),
  ...mutate('state/mvcc/watch/slice-source.ts', {
    'a watcher skips compacted changes': [' || watcher.next < compactRevision', ''],
    'an unloaded store reports no changes': ['!this.#hasIndex || watcher.next', 'watcher.next'],
  }),
  ...mutate('state/mvcc/index/key-tree.ts', {
    'a split forgets the last change': ['keep === leafSlots ? 0 : leaf.changedAt', '0'],
    'a merge forgets the last change': ['leaf.changedAt = Math.max(leaf.changedAt, changedAt)', ''],
  }),
  ...mutate('state/mvcc/prefix-quota/usage-tracker.ts', {
    'the key at the cursor is counted twice': ['key >= counter.cursor', 'key > counter.cursor'],
    'the used allowance is not stored': ['this.onAllowanceChange?.(counter)', ''],
    'the allowance is charged below its protocol level': ['!this.hasAllowance || ', ''],
  }),
  ...mutate('state/mvcc/watch/watch-rounds.ts', {
    'the position lags after a merged message': [
      'watcher.next = last.lastRevision + 1',
      'watcher.next = first.lastRevision + 1',
    ],
    'the position stays at the delivered revision': [
      'watcher.next = last.lastRevision + 1',
      'watcher.next = last.lastRevision',
    ],
    'a stale merged list is reused': ['first.merged?.last !== last', 'first.merged === undefined'],
    'a reference is not subtracted': ['this.bytes -= referenceBytes', ''],
    'a watcher with further batches gets no turn': ['if (watcher.queued !== undefined) watchers.push(watcher)', ''],
  }),
  ...mutate('state/prefix-quota/quotas.ts', {
    'a quota stays among the prepared prefixes': ['this.#prepared.delete(prefix)', ''],
    'a removed quota is still enforced': ['this.#store.state.usage.untrack(quota.counter)', ''],
  }),
  ...mutate('storage/engine/checkpoint-file.ts', {
    'the file gets no final sync': ['await sync()', ''],
    'the rename is not synced': [
      'checkpointFileName))\n    await this.#synced(this.#files.syncDirectory(this.#directory))',
      'checkpointFileName))',
    ],
    'the removal is not synced': [
      '(checkpointFileName)\n    await this.#synced(this.#files.syncDirectory(this.#directory))',
      '(checkpointFileName)',
    ],
  }),
  ...mutate(
    'storage/wal/log-index.ts',
    {
      'an overwrite of the last entry is missed': ['lowestIndex <= this.lastIndex', 'lowestIndex < this.lastIndex'],
    },
    'src/storage/wal/history.integration.test.ts',
  ),
  ...mutate('storage/wal/log-index.ts', {
    'an older segment revives overwritten blocks': ['firstIndex < blocksEnd', 'true'],
    'the terms of an older segment are dropped': ['index < termsEnd', 'false'],
  }),
  ...mutate('storage/wal/history.ts', {
    'a block returns overwritten entries': [', end - block.firstIndex)', ')'],
    'a finished read keeps its slot': ['this.#reads.delete(read)', ''],
  }),
  ...mutate(
    'consensus/raft/intake.ts',
    {
      'a byte never drains in the disks simulation': [
        'Math.max(0, this.#pendingBytes',
        'Math.max(1, this.#pendingBytes',
      ],
    },
    'test/sim/disks/slow-disks.test.ts',
  ),
  ...mutate(
    'consensus/raft/intake.ts',
    {
      'a byte never drains in the raft simulation': [
        'Math.max(0, this.#pendingBytes',
        'Math.max(1, this.#pendingBytes',
      ],
    },
    'test/sim/raft/simulation.test.ts',
  ),
  ...mutate(
    'consensus/raft/intake.ts',
    {
      'a byte never drains in the regions simulation': [
        'Math.max(0, this.#pendingBytes',
        'Math.max(1, this.#pendingBytes',
      ],
    },
    'test/sim/regions/failure-table.test.ts',
  ),
  ...mutate(
    'consensus/raft/intake.ts',
    {
      'a byte never drains in the starts simulation': [
        'Math.max(0, this.#pendingBytes',
        'Math.max(1, this.#pendingBytes',
      ],
    },
    'test/sim/starts/proposal-ids.test.ts',
  ),
]
