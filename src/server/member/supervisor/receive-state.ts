import { hexId } from '../../../base/bytes.ts'
import { toError } from '../../../base/error-message.ts'
import type { Applied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { OpenMemberOptions } from '../open-member.ts'
import { openStateEngine } from '../start-options.ts'
import { countChunks, startSnapshotInstallSpan } from '../tracing/snapshot-spans.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import type { DeliveredFiles } from '../transfer/delivered-files.ts'
import { receiveStateSnapshot } from '../transfer/snapshot-transfer.ts'

type ReceiverOptions = Pick<
  OpenMemberOptions,
  'config' | 'directory' | 'files' | 'clock' | 'logger' | 'tracer' | 'observe' | 'bulkJobs' | 'onFatal'
>

/** Stores a snapshot as `state.next`, verified and durable, and only then calls `install`. */
export async function receiveState(
  options: ReceiverOptions,
  delivered: DeliveredFiles,
  message: TracedMessage,
  chunks: AsyncIterable<Buffer>,
  install: () => Promise<void>,
): Promise<void> {
  const { config, directory, files, clock, logger, tracer, observe, bulkJobs, onFatal } = options
  const logFields = { 'snapshot-index': message.snapshot?.index, 'from-peer': hexId(message.from) }
  logger.info('receiving database snapshot', logFields)
  const span = startSnapshotInstallSpan(message, tracer)
  const beganMs = clock.monotonicMs()
  const verify = (path: string, applied: Applied): Promise<void> => {
    logger.info('verifying database snapshot', logFields)
    return bulkJobs.verify(path, applied)
  }
  let incoming: Engine | undefined
  try {
    const format = await receiveStateSnapshot({
      files,
      directory: directory.member,
      open: async (path) => {
        incoming = await openStateEngine(options, path)
        return incoming
      },
      verify: config.storageEngine === 'rocksdb' ? verify : undefined,
      onCheckpointUnusable: (reason) =>
        logger.warn("dropped the snapshot's index checkpoint", { ...logFields, reason }),
      delivered,
      message,
      chunks: span === undefined ? chunks : countChunks(chunks, span),
      nowMs: () => clock.monotonicMs(),
      onSynced: (seconds) => observe?.onWork('stateSync', seconds),
    })
    observe?.onWork('stateSave', (clock.monotonicMs() - beganMs) / 1000)
    logger.info('installing database snapshot', logFields)
    await install()
    logger.info('applied database snapshot', { ...logFields, format })
    span?.end()
  } catch (error) {
    span?.end(toError(error))
    // Normally the leader sends the snapshot again. A stuck engine would make every further attempt fail.
    if (incoming?.isStuck === true) onFatal(error)
    throw error
  }
}
