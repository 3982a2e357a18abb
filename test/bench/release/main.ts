/** `npm run bench -- release`: measures the sections of the benchmark results, one after another, and publishes their tables. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus, totalmem } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { errorMessage } from '../../../src/base/error-message.ts'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { type Measurement, measureSection } from './measure.ts'
import { publishedDirectory } from './results.ts'
import { type Section, sectionGroups, selectSections } from './sections.ts'

const root = resolve(import.meta.dirname, '../../..')
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

const usage = `npm run bench -- release [flags]

Measures the tables of docs/reference/benchmark-results.md. Needs an idle Linux machine with Go, h2load (Debian:
nghttp2-client), etcd (npm run tools -- etcd) and kube-apiserver (npm run tools -- kubernetes). Sections with memory limits
need root or a delegated cgroup.

A section writes its output to SECTION.txt, and its tables to SECTION.json. A section that has the second file is not
measured again, so the same command resumes an interrupted run. The tables are copied to test/bench/release/results,
from which "npm run generate -- docs" writes the page. The exit code is 1 if a section failed or had a finding.

  --only NAMES   comma-separated groups or sections, in the order in which they run (main)
  --minutes N    skips each section that would end later than this, by its estimate
  --results DIR  the directory of the output (.cache/bench/VERSION)
  --no-publish   copies nothing out of that directory

The groups and their sections, with the estimated minutes on two cores:
${Object.entries(sectionGroups)
  .flatMap(([group, sections]) => [
    `\n  ${group}`,
    ...Object.entries(sections).map(
      ([name, { title, minutes }]) => `    ${name.padEnd(18)}${String(minutes).padStart(4)}  ${title}`,
    ),
  ])
  .join('\n')}`

const { sections, directory, limitMinutes, isPublished } = optionsOrExit(usage, (args) => {
  const text = { type: 'string' } as const
  const options = { only: text, minutes: text, results: text, 'no-publish': { type: 'boolean' } } as const
  const { values } = parseArgs({ args, options })
  const sections = selectSections((values.only ?? 'main').split(','))
  const missing = etcdMissing()
  if (missing !== undefined) throw new Error(missing)
  return {
    sections,
    directory: resolve(values.results ?? join(root, '.cache', 'bench', version)),
    limitMinutes: values.minutes === undefined ? Number.POSITIVE_INFINITY : wholeNumber('--minutes', values.minutes),
    isPublished: values['no-publish'] !== true,
  }
})

function describeOrigin(): Measurement['origin'] {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim()
  const changes = git('status', '--porcelain', '--', '.', ':!docs', `:!${publishedDirectory}`)
  return {
    version,
    commit: git('rev-parse', '--short', 'HEAD') + (changes === '' ? '' : '-dirty'),
    node: process.versions.node,
    machine: `${availableParallelism()} cores of ${cpus()[0]?.model.trim()}, ${Math.round(totalmem() / 2 ** 30)} GiB`,
  }
}

/** Copies the tables into the repository, in its format for JSON, and the image into the manual. */
function publish(name: string, { image }: Section): void {
  const file = join(publishedDirectory, `${name}.json`)
  const input = readFileSync(join(directory, basename(file)))
  const biome = join(root, 'node_modules/.bin/biome')
  mkdirSync(publishedDirectory, { recursive: true })
  writeFileSync(file, execFileSync(biome, ['format', `--stdin-file-path=${file}`], { cwd: root, input }))
  if (image !== undefined) copyFileSync(join(directory, image), join(root, 'docs/reference', image))
}

const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
const { signal } = interruption
const print = (output: string | Buffer): void => void process.stdout.write(output)
const elapsedMinutes = (): number => process.uptime() / 60

mkdirSync(directory, { recursive: true })
const names: Record<'measured' | 'finding' | 'failed' | 'skipped', string[]> = {
  measured: [],
  finding: [],
  failed: [],
  skipped: [],
}
for (const [name, section] of sections) {
  const file = join(directory, `${name}.json`)
  if (existsSync(file)) {
    console.log(`\n== ${name}: already measured. Delete ${file} to repeat it`)
  } else if (signal.aborted || elapsedMinutes() + section.minutes > limitMinutes) {
    names.skipped.push(name)
  } else {
    console.log(`\n== ${name}, after ${Math.round(elapsedMinutes())} minutes, for about ${section.minutes} more`)
    console.log(`${section.title}. ${section.setup}`)
    const ending = await measureSection(name, section, { root, directory, origin: describeOrigin(), signal, print })
    console.log(`\n== ${name}: ${ending}`)
    names[ending].push(name)
  }
  try {
    if (isPublished && existsSync(file)) publish(name, section)
  } catch (error) {
    console.error(`cannot publish ${name}: ${errorMessage(error)}`)
    names.failed.push(name)
  }
}
console.log(
  `\nThe output is in ${directory}.${isPublished ? ' To update the page, run: npm run generate -- docs' : ''}`,
)
const remarks = {
  skipped: 'These sections did not run',
  finding: 'These sections are complete, but Keelson failed a check that SECTION.txt names',
  failed: 'These sections failed. An incomplete section has its tables in SECTION.json.partial',
}
for (const ending of ['skipped', 'finding', 'failed'] as const) {
  if (names[ending].length > 0) console.error(`${remarks[ending]}: ${names[ending].join(',')}`)
}
process.exitCode = signal.aborted ? 130 : Number(names.finding.length + names.failed.length > 0)
