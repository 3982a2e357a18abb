/** `npm run bench -- release`: measures the tables of the benchmark page, one after another, and keeps their output. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus, totalmem } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { optionsOrExit } from '../../support/command-line.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { resultsVariable, sectionGroups, selectSections } from './sections.ts'

const usage = `npm run bench -- release [flags]

Measures the tables of docs/reference/benchmarks.md. On two cores, the group main takes about an hour. Needs an idle Linux
machine with Go, h2load (Debian: nghttp2-client), etcd (npm run tools -- etcd) and kube-apiserver (npm run tools -- kubernetes).

The output of each section goes to SECTION.txt. A section that has this file is left out, so the same command resumes an
interrupted run. The exit code is 1 if a section failed.

  --only NAMES   comma-separated groups or their sections (main)
${Object.entries(sectionGroups)
  .map(([group, sections]) => `                   ${group}: ${Object.keys(sections).join(', ')}`)
  .join('\n')}
  --results DIR  the directory of the results (.cache/bench/COMMIT)`

const { sections, directory, commit } = optionsOrExit(usage, (args) => {
  const { values } = parseArgs({ args, options: { only: { type: 'string' }, results: { type: 'string' } } })
  const sections = selectSections((values.only ?? 'main').split(','))
  const missing = etcdMissing()
  if (missing !== undefined) throw new Error(missing)
  const commit = execFileSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).trim()
  return { sections, commit, directory: resolve(values.results ?? join('.cache', 'bench', commit)) }
})

/** Prints the output of the commands, and copies it to `file`. Returns false at the first command that fails. */
async function runCommands(commands: readonly string[], file: string): Promise<boolean> {
  const machine = `${availableParallelism()} cores of ${cpus()[0]?.model}, ${Math.round(totalmem() / 2 ** 30)} GiB`
  writeFileSync(file, `Commit ${commit}, Node.js ${process.version}, ${machine}\n`)
  const record = (output: string | Buffer): void => {
    process.stdout.write(output)
    appendFileSync(file, output)
  }
  for (const command of commands) {
    record(`\n$ npm run ${command}\n`)
    const words = command.split(' ').map((word) => word.replace(resultsVariable, () => directory))
    const child = spawn('npm', ['run', '--silent', ...words], { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [child.stdout, child.stderr]) stream.on('data', record)
    const [code] = await once(child, 'close')
    if (code !== 0) return false
  }
  return true
}

mkdirSync(directory, { recursive: true })
const failed: string[] = []
for (const [section, commands] of sections) {
  const file = join(directory, `${section}.txt`)
  if (existsSync(file)) {
    console.log(`\n== ${section}: already measured. Delete ${file} to repeat it`)
    continue
  }
  console.log(`\n== ${section}, after ${Math.round(process.uptime() / 60)} minutes`)
  if (await runCommands(commands, `${file}.partial`)) renameSync(`${file}.partial`, file)
  else failed.push(section)
}
console.log(`\nThe results are in ${directory}`)
if (failed.length > 0) {
  console.error(`These sections failed, and their output is in SECTION.txt.partial: ${failed.join(', ')}`)
  process.exitCode = 1
}
