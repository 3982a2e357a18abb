/**
 * The child process that hosts a regular expression thread. Its own event loop stays free so that it can detect the
 * member's exit.
 */
import { Worker } from 'node:worker_threads'

// A signal sent to the member's process group must not start a debugger here.
for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined)

// Use SIGKILL, because a normal exit would wait for the thread.
const die = () => process.kill(process.pid, 'SIGKILL')
const send = (message) => process.send(message, (error) => error && die())

process.on('disconnect', die)
if (!process.connected) die()

process.once('message', (workerData) => {
  const thread = new Worker(new URL('./match-thread.mjs', import.meta.url), { workerData })
  thread.on('message', send)
  thread.on('error', ({ name, message }) => send({ name, message }))
  process.on('message', (batch) => thread.postMessage(batch))
})
