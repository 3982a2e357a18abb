/** Preloaded into worker threads: appends their last events and exit codes to the file `$KEELSON_TEST_THREAD_END`. */
const { appendFileSync } = require('node:fs')

for (const event of ['beforeExit', 'exit'])
  process.on(event, (code) => appendFileSync(process.env.KEELSON_TEST_THREAD_END, `${event} ${code}\n`))
