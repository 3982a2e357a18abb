import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compiledUrl } from '../../../../test/support/compiled.ts'
import { runCommand } from '../../../../test/support/run-command.ts'

test("the job's pipe replaces no descriptor that the program inherits, such as bash's process substitution", async () => {
  const runJob = `
    import { Job } from ${JSON.stringify(compiledUrl(new URL('job.ts', import.meta.url)))}
    using job = await Job.start('cat', process.argv.slice(1), process.env, 'PATH')
    process.exitCode = await job.ended`
  const script = 'exec "$0" --input-type=module --eval "$1" <(echo first) <(echo second)'
  const { status, stdout, stderr } = await runCommand('bash', ['-c', script, process.execPath, runJob])
  assert.deepEqual({ status, stdout, stderr }, { status: 0, stdout: 'first\nsecond\n', stderr: '' })
})
