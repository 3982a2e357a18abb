/**
 * Controls `hardship.mjs` through the file `$KEELSON_TEST_HARDSHIP/PID.json`. A member with an IPC channel does not
 * restart itself with the settings for its memory limit, so it would not run as it does in production.
 */
import './hardship.mjs'
import { readFileSync, watchFile } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

const path = `${process.env.KEELSON_TEST_HARDSHIP}/${process.pid}.json`

if (isMainThread) {
  watchFile(path, { interval: 100, persistent: false }, (stats) => {
    if (stats.isFile()) process.emit('message', JSON.parse(readFileSync(path, 'utf8')))
  })
}
