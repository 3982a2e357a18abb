/** `npm run suite -- containers`: runs the image on Docker and under a real kubelet. README.md describes the commands. */
import { readdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { projectRoot } from '../support/installation.ts'
import { readResults, recordResult } from '../support/results.ts'
import { type EnvironmentName, environments, loadKeelson, startEnvironment } from './kit/environments.ts'
import { ImageStore } from './kit/images.ts'
import { installPrograms, npmPackages } from './kit/programs.ts'
import { kernelProblem, Sandbox } from './kit/sandbox.ts'

const usage = `usage: npm run suite -- containers [COMMAND]
  [NAME...]                    run all scenarios, or those whose path contains a name, in new sandboxes
  install                      only install the programs and create the base images
  up [${Object.keys(environments).join(' | ')}] [--share DIRECTORY]...
                               keep a sandbox running until Ctrl-C or \`down\` (default: kubernetes)
  load                         rebuild the image, and load it into that sandbox
  test NAME...                 run scenarios in that sandbox
  down                         stop that sandbox`

const scenarioLimitMs = 45 * 60_000
const environmentNames = Object.keys(environments) as EnvironmentName[]
const manual = new Sandbox('manual')

function exitWith(message: string): never {
  console.error(message)
  process.exit(2)
}

function findScenarios(environment: EnvironmentName, names: readonly string[]): string[] {
  const directory = `test/containers/${environment}`
  return readdirSync(join(projectRoot, directory))
    .filter((file) => file.endsWith('-suite.ts'))
    .map((file) => `${directory}/${file}`)
    .filter((path) => names.length === 0 || names.some((name) => path.includes(name)))
}

/** Scenarios run inside the sandbox, one file at a time, so they reach pods and Services directly. */
async function runScenarios(sandbox: Sandbox, files: readonly string[]): Promise<void> {
  const results = join(sandbox.state, `results-${process.pid}`)
  const env = [
    `CI=${process.env['CI'] ?? ''}`,
    `KEELSON_TEST_RESULTS=${results}`,
    `NODE_PATH=${npmPackages}/node_modules`,
  ]
  const code = await sandbox.attach(
    'env',
    ...env,
    'node',
    'test/run/files.ts',
    '--verbose',
    '1',
    `${scenarioLimitMs}`,
    ...files,
  )
  if (code !== 0) process.exitCode = 1
  for (const result of readResults(results)) recordResult(result)
  rmSync(results, { force: true })
}

function install(): ImageStore {
  installPrograms()
  return new ImageStore()
}

function build(): { store: ImageStore; keelson: string } {
  const store = install()
  console.log('building deploy/Dockerfile')
  return { store, keelson: store.buildKeelson() }
}

async function runInNewSandboxes(names: readonly string[]): Promise<void> {
  const images = build()
  for (const environment of environmentNames) {
    const files = findScenarios(environment, names)
    if (files.length === 0) continue
    console.log(`starting the sandbox for ${environment}`)
    await using sandbox = new Sandbox(`${process.pid}`)
    await startEnvironment(environment, sandbox, images)
    await runScenarios(sandbox, files)
  }
}

async function keepRunning(name: string, shared: readonly string[]): Promise<void> {
  const environment = environmentNames.find((known) => known === name) ?? exitWith(usage)
  await using sandbox = manual
  await startEnvironment(environment, sandbox, { ...build(), shared: shared.map((path) => resolve(path)) })
  console.log(`The sandbox is ready. To run a command in it: ${sandbox.state}/run COMMAND...`)
  await sandbox.stopped()
}

async function main(words: readonly string[], shared: readonly string[]): Promise<void> {
  const [command, ...rest] = words
  const select = (names: readonly string[]): string[] => {
    const files = environmentNames.flatMap((environment) => findScenarios(environment, names))
    return files.length > 0 ? files : exitWith(`no scenario matches "${names.join(' ')}"\n${usage}`)
  }
  switch (command) {
    case 'install':
      install()
      return
    case 'up':
      return keepRunning(rest[0] ?? 'kubernetes', shared)
    case 'load': {
      const { store, keelson } = build()
      return loadKeelson(manual, store, keelson)
    }
    case 'test':
      return runScenarios(manual, rest.length > 0 ? select(rest) : exitWith(usage))
    case 'down':
      return manual.down()
    default:
      return runInNewSandboxes(select(words))
  }
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { share: { type: 'string', multiple: true, default: [] } },
})
if (positionals[0] === 'help') console.log(usage)
else if (process.getuid?.() !== 0) exitWith('the container tests need root')
else {
  const problem = await kernelProblem()
  if (problem === undefined) await main(positionals, values.share)
  else {
    const reason = `the kernel cannot run the sandbox: ${problem}`
    console.log(`skipped: ${reason}`)
    if (positionals[0] !== 'install') recordResult({ passed: 0, failures: [], skipped: [reason] })
  }
}
