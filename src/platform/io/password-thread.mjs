/**
 * The password worker thread. It sends one result for each job (see `bcrypt.ts`).
 *
 * This file is plain JavaScript because, when the program runs from source, worker threads start without the TypeScript
 * loader.
 */
import { parentPort } from 'node:worker_threads'
import { compareSync, hashSync } from 'bcryptjs'

/**
 * @param {import('./bcrypt.ts').BcryptJob} job
 * @returns {import('./bcrypt.ts').BcryptResult}
 */
function runJob(job) {
  try {
    if (job.kind === 'hash') return { result: hashSync(job.password, job.cost) }
    return { result: compareSync(job.password, job.hash) }
  } catch (error) {
    return { error: String(error) }
  }
}

parentPort?.on('message', (job) => parentPort?.postMessage(runJob(job)))
