/**
 * Runs the commands for Kubernetes in the backup, undo and restore guides in a terminal, on one release with a local S3 service. Only the
 * example values in `examples` are replaced. Between the sections, the test plays the application.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { root } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { backupGuideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { noS3, S3Server } from '../../support/s3-server.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipLong || noS3
const release = new ChartRelease(skip)
const home = testDirectory({ after })
const sections = backupGuideSections()
const examples = new Map([
  ['KEY_ID=...', 'KEY_ID=test'],
  ['ACCESS_KEY=...', 'ACCESS_KEY=test --from-literal=AWS_EC2_METADATA_DISABLED=true'],
])
const plugin = 'kubectl keelson -n keelson'
const limitMs = 600_000
let env: Record<string, string> = {}
let s3: S3Server | undefined
after(() => s3?.[Symbol.asyncDispose]())

const fillIn = (text: string): string =>
  [...examples].reduce((result, [example, value]) => result.replaceAll(example, value), text)
const find = (pattern: RegExp, text: string): string =>
  pattern.exec(text)?.[1] ?? assert.fail(`no ${pattern} in ${text}`)
const shell = (command: string): Promise<string> => commandOutput('bash', ['-c', command], { cwd: home, env, limitMs })
const keelsonctl = (words: string): Promise<string> => shell(`kubectl -n keelson exec keelson-0 -- keelsonctl ${words}`)
const readOrder = async (): Promise<string> => (await keelsonctl('get /app/order --print-value-only')).trim()

/** Types the code at a confirmation prompt. */
async function runInTerminal(command: string): Promise<string> {
  const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], {
    cwd: home,
    env,
    timeout: limitMs,
  })
  let output = ''
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text
    const code = /, type (\w+): $/.exec(output)?.[1]
    if (code !== undefined) terminal.stdin.write(`${code}\n`)
  })
  const [status] = await once(terminal, 'close')
  assert.equal(status, 0, `${command}\n${output}`)
  return output.replaceAll('\r', '')
}

/** Runs a section, and returns its output. */
async function follow(heading: string): Promise<string> {
  let output = ''
  for (const step of sections.get(heading) ?? assert.fail(`no commands under ${heading}`)) {
    if ('yaml' in step) {
      examples.set('age1...', find(/Public key: (\w+)/, output))
      writeFileSync(join(home, 'backup.yaml'), fillIn(step.yaml))
      continue
    }
    output += await runInTerminal(fillIn(step.command))
    if (/^helm upgrade .*--wait/.test(step.command)) await waitForArchiver()
  }
  sections.delete(heading)
  return output
}

async function waitForArchiver(): Promise<void> {
  await shell('kubectl -n keelson rollout status statefulset/keelson deployment/keelson-archive')
  await eventually(
    'the archive has the current revision',
    async () => {
      const { revision } = JSON.parse(await keelsonctl('get /app/order -w json')).header
      const [{ backups }] = JSON.parse(await shell(`${plugin} k8s status -w json`))
      assert.deepEqual([backups.archive.state, backups.archive.revision], ['ok', revision], JSON.stringify(backups))
      return true
    },
    limitMs / 2,
  )
}

test("the backup guide's commands work as documented", { skip }, async () => {
  const { plane } = release
  env = pluginEnvironment(home, plane.kubeconfig)
  symlinkSync(join(root, 'helm'), join(home, 'helm'))
  const apiServer = await plane.kubectl('get', 'endpointslice', 'kubernetes', '-o=jsonpath={..addresses[0]}')
  // Pods reach this machine at the address after the API server's.
  s3 = await S3Server.start(apiServer.replace(/1$/, '2'))
  assert.ok((await fetch(`${s3.url}/backups`, { method: 'PUT' })).ok)
  examples.set('https://minio.example:9000', s3.url)
  await release.install(
    ...['--namespace=keelson', '--create-namespace', '--wait'],
    'replicaCount=1,controller.replicas=1,minReadySeconds=0,backup.schedule=0 0 29 2 *,backup.archive.every=1s',
    'backup.enabled=false,backup.archive.enabled=false',
  )
  examples.set(
    'revision 5288',
    `revision ${JSON.parse(await keelsonctl('put /app/order saved -w json')).header.revision}`,
  )

  assert.match(await follow('Schedule backups'), /Snapshot saved at \/backup\//)
  assert.match(await follow('Continuous archive'), /Archive in file:/)
  assert.match(await follow('Revert from the archive'), /Dry run: 0 to change, 1 unchanged/)
  examples.set('keelson-20261231T120000Z.db.age', find(/^(keelson-\S+) .* encrypted/m, await follow('Back up to S3')))
  assert.match(await follow('Test a backup'), /snapshots: ok, last .*archive: ok(.*verified.*Dry run){2}/s)
})

test('the commands of a restore work as documented', { skip }, async () => {
  await keelsonctl('del /app/order')
  await follow('Revert from a snapshot')
  assert.equal(await readOrder(), 'saved')

  await waitForArchiver()
  examples.set('20m ago', new Date().toISOString())
  await keelsonctl('put /app/order later')
  await waitForArchiver()
  const listEvents = () => shell('kubectl -n keelson get events --field-selector=reason=RestoreNotApplied -o name')
  const events = await listEvents()
  const clusterId = find(/CLUSTER ID.*\n(?:\S+ +){4}(\w+)/, await follow('Restore a running release'))
  assert.equal(await readOrder(), 'saved')

  examples.set('8e9e05c52164694d', clusterId)
  await follow('Undo a restore')
  assert.equal(await readOrder(), 'later')
  assert.equal(await listEvents(), events)

  await waitForArchiver()
  await follow('Remove the old data')
  const left = await shell(`${plugin} backups`)
  assert.doesNotMatch(left, RegExp(fillIn('kept-|8e9e05c52164694d|keelson-20261231T120000Z.db.age')))
  assert.match(left, /encrypted.*CLUSTER ID/s)
  assert.match(await shell(`${plugin} cleanup`), /^Nothing was changed/)
})

test('the commands of a staging copy work as documented', { skip }, async () => {
  await shell('kubectl create namespace staging')
  for (const step of backupGuideSections().get('Back up to S3') ?? [])
    if ('command' in step && step.command.includes('create secret'))
      await shell(fillIn(step.command).replace('-n keelson', '-n staging'))
  appendFileSync(join(home, 'backup.yaml'), 'replicaCount: 1\ncontroller: { replicas: 1 }\n')
  await follow('Make a staging copy')
  assert.match(await shell('kubectl keelson -n staging get /app/order'), /later/)
  assert.deepEqual([...sections.keys()], [])
})

test('the error of a failing target reaches backup and doctor', { skip }, async () => {
  await shell('helm upgrade keelson helm/keelson -n keelson --reuse-values --set backup.s3.bucket=missing')
  await shell('kubectl -n keelson rollout status statefulset/keelson')
  await assert.rejects(shell(`${plugin} backup`), /the backup failed: .*s3:\/\/missing/)
  const warnings =
    /WARNING +backups +snapshots: FAILING, last success .*missing.*\n.*\nWARNING +backups +archive: FAILING.*missing/
  await eventually(
    'doctor warns',
    () => assert.rejects(shell(`${plugin} doctor`), warnings).then(() => true),
    limitMs / 2,
  )
})
