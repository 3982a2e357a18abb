/** Implements `backup`. It runs a Job of the release's CronJob, so it proves that the scheduled backups work. */
import { BatchV1Api, CoreV1Api, type V1Job } from '@kubernetes/client-node'
import { defined } from '../../../../base/assert.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { badArguments, ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { escapeLines } from '../../../../platform/command-line/go-text.ts'
import { realClock, sleep } from '../../../../platform/io/clock.ts'
import { isTransient } from '../namespace.ts'
import { describeRelease } from './confirmation.ts'
import { backupContainer, findJobError, jobNameLabel } from './health.ts'
import { findNewest } from './pod-problems.ts'
import { listPods, type Site } from './site.ts'
import { readBackupCronJob } from './targets.ts'

const pollMs = 1_000

/** The log is undefined if it cannot be read. */
type FinishedJob = { readonly job: string; readonly log: string | undefined }

/** Saves a snapshot in the release's target, and prints the Job's log. @throws Failure with the Job's error */
export async function runBackupJob(site: Site): Promise<FinishedJob> {
  const { session, signal, namespace, kubectl } = site
  const name = (await createJob(site)).metadata?.name ?? ''
  session.printStderr(`Waiting for the Job ${name} of ${describeRelease(site)}`)
  for (const startMs = realClock.monotonicMs(); !signal.aborted; await sleep(realClock, pollMs, signal)) {
    try {
      const job = await namespace.call(BatchV1Api, { verb: 'get', resource: 'jobs' }, (batch, namespace) =>
        batch.readNamespacedJob({ namespace, name }),
      )
      const pods = await listPods(namespace, `${jobNameLabel}=${name}`)
      if (job.status?.completionTime !== undefined)
        return { job: name, log: await printLog(site, findNewest(pods)?.metadata?.name ?? '') }
      const error = findJobError(job, pods, realClock.monotonicMs() - startMs)
      if (error !== undefined)
        throw new Failure(ExitCode.Error, `the backup failed: ${error}\nSee ${kubectl} describe job ${name}`)
    } catch (error) {
      if (!isTransient(error)) throw error
      session.printStderr(`  retrying: ${errorMessage(error)}`)
    }
  }
  throw new Failure(ExitCode.Interrupted, `interrupted. The backup continues: see ${kubectl} logs job/${name}`)
}

async function createJob(site: Site): Promise<V1Job> {
  const cronJob = await readBackupCronJob(site)
  if (cronJob === undefined)
    throw badArguments(
      `the release has no backup target: set backup.enabled, or save a local file with '${site.plugin} snapshot save FILE'`,
    )
  const { name = '', uid = '' } = cronJob.metadata ?? {}
  const { metadata, spec } = cronJob.spec?.jobTemplate ?? {}
  const body: V1Job = {
    metadata: {
      generateName: `${name}-`,
      labels: { ...metadata?.labels },
      annotations: { ...metadata?.annotations, 'cronjob.kubernetes.io/instantiate': 'manual' },
      // As the owner, the CronJob records the success, and deletes the Job in time.
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name, uid, controller: true }],
    },
    // The user is waiting, and sees the first error.
    spec: { ...defined(spec, 'a CronJob has a template'), backoffLimit: 0 },
  }
  return site.namespace.call(BatchV1Api, { verb: 'create', resource: 'jobs' }, (batch, namespace) =>
    batch.createNamespacedJob({ namespace, body }),
  )
}

function printLog({ session, namespace }: Site, name: string): Promise<string | undefined> {
  return namespace
    .call(CoreV1Api, { verb: 'get', resource: 'pods/log' }, (core, namespace) =>
      core.readNamespacedPodLog({ namespace, name, container: backupContainer }),
    )
    .then(
      (log) => session.out(escapeLines(log)).then(() => log),
      (error: unknown) => {
        session.printStderr(`The backup succeeded, but its log cannot be read: ${errorMessage(error)}`)
        return undefined
      },
    )
}
