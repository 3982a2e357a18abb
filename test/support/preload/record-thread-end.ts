/** Preloaded into worker threads: appends their last events and exit codes to the file `$KEELSON_TEST_THREAD_END`. */
import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'

const file = process.env['KEELSON_TEST_THREAD_END'] ?? assert.fail('KEELSON_TEST_THREAD_END is not set')

for (const event of ['beforeExit', 'exit'])
  process.on(event, (code: number) => appendFileSync(file, `${event} ${code}\n`))
