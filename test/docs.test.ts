/** Checks that the commands, flags, links and anchors in the Markdown pages exist. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { withAlertSections } from '../scripts/alert-sections.ts'
import { bitnamiValuesPage } from '../scripts/bitnami-values-page.ts'
import { bitnamiVariablesPage } from '../scripts/bitnami-variables-page.ts'
import { clientApiPage } from '../scripts/client-api-page.ts'
import { dataDirectoryPage } from '../scripts/data-directory-page.ts'
import { doctorPage } from '../scripts/doctor-page.ts'
import { errorsPage } from '../scripts/errors-page.ts'
import { withExitCodes } from '../scripts/exit-codes-table.ts'
import { ignoredPage } from '../scripts/ignored-page.ts'
import { inputLimitsPage } from '../scripts/input-limits-page.ts'
import { kubernetesPage } from '../scripts/kubernetes-page.ts'
import { memberStatesPage } from '../scripts/member-states-page.ts'
import { programsPage } from '../scripts/programs-page.ts'
import { startupExitCodes } from '../src/rules/exit-codes.ts'
import { kubernetesGuideCommands } from './support/kubernetes/guide-commands.ts'
import { releases } from './support/releases.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** The files under `directory` whose names match `pattern`, as paths from the root of the repository. */
function listFiles(directory: string, pattern: RegExp): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listFiles(path, pattern)
    return pattern.test(entry.name) ? [path] : []
  })
}

const pages = [
  ...readdirSync(root).filter((name) => name.endsWith('.md')),
  ...['changelog', 'docs', 'helm', 'src', 'test'].flatMap((directory) => listFiles(directory, /\.md$/)),
].map((name) => ({ name, text: read(name) }))

const codeBlock = /^ *```\w*\n([\s\S]*?)^ *```/gm

/** The lines of all code blocks, with continuation lines joined and comments removed. */
const lines = pages.flatMap(({ name, text }) =>
  [...text.matchAll(codeBlock)].flatMap(([, block = '']) =>
    block
      .replaceAll(/\\\n\s*/g, '')
      .split('\n')
      .map((line) => ({ name, line: line.replace(/\s#.*/, '') })),
  ),
)

/** The anchors that GitHub generates for the headings of a page. */
function listAnchors(path: string): string[] {
  const headings = read(path)
    .replaceAll(codeBlock, '')
    .matchAll(/^#+ (.+)$/gm)
  return [...headings].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

function targetExists(path: string, anchor: string | undefined): boolean {
  return existsSync(join(root, path)) && (anchor === undefined || listAnchors(path).includes(anchor))
}

function listLinks(name: string, text: string): { readonly path: string; readonly anchor: string | undefined }[] {
  const links = text.replaceAll(codeBlock, '').matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)
  return [...links].map(([, file = '', anchor]) => ({ path: file === '' ? name : join(dirname(name), file), anchor }))
}

test('every relative link points to an existing file and heading', () => {
  const links = pages.flatMap(({ name, text }) => listLinks(name, text).map((link) => ({ name, ...link })))
  assert.ok(links.length > 100)
  assert.deepEqual(
    links.filter(({ path, anchor }) => !targetExists(path, anchor)),
    [],
  )
})

test('every page that the sources, the chart and the deployment files mention exists', () => {
  const files = ['src', 'helm', 'deploy', 'scripts', 'proto'].flatMap((directory) =>
    listFiles(directory, /\.(tsx?|mjs|ya?ml|json|tpl|txt|proto|md)$|^Dockerfile$/),
  )
  const mentions = files.flatMap((name) =>
    [...read(name).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].map(([, path = '', anchor]) => ({
      name,
      path,
      anchor,
    })),
  )
  assert.ok(mentions.length > 30)
  assert.deepEqual(
    mentions.filter(({ path, anchor }) => !targetExists(path, anchor)),
    [],
  )
})

test('every link that this or the previous release emits works', () => {
  const links = [...read('test/published-links.txt').matchAll(/^([^#\s]+)(?:#(\S+))?$/gm)]
  assert.ok(links.length > 30)
  assert.deepEqual(
    links.filter(([, path = '', anchor]) => !targetExists(path, anchor)).map(([link]) => link),
    [],
  )
})

/** The links in messages, alerts, the chart, the deployment files and the systemd unit, which users copy from the manual. */
function listEmittedLinks(): string[] {
  const files = ['src', 'helm', 'deploy']
    .flatMap((directory) => listFiles(directory, /./))
    .filter((name) => !/\.test\.|^src\/.*\.md$/.test(name))
  const texts = files.map((name) =>
    /\.(tsx?|mjs)$/.test(name) ? read(name).replaceAll(/^\s*(\/\/|\/?\*).*/gm, '') : read(name),
  )
  const blocks = [...read('docs/guides/install.md').matchAll(codeBlock)].map(([block]) => block)
  const links = [...texts, ...blocks].flatMap((text) => text.match(/(?<!\.\/)docs\/[\w/-]+\.md(#[\w${-]*)?/g) ?? [])
  return [...new Set(links)].sort()
}

test('published-links.txt lists exactly the links that this version emits, above those that only the previous one did', () => {
  const [current = ''] = read('test/published-links.txt').split(/^# No longer emitted/m)
  assert.deepEqual(current.match(/^docs\S+/gm), listEmittedLinks())
})

/** The pages for operators and users. The npm package has them, without `src` and `test`. */
const manual = pages.filter(({ name }) => /^(docs\/(?!internals\/)|helm\/)/.test(name))

test('a page for operators links only to files of the npm package, and names no source file', () => {
  const packed: string[] = JSON.parse(read('package.json')).files
  const found = manual.flatMap(({ name, text }) =>
    [
      ...listLinks(name, text).map(({ path }) => path),
      ...(text.replaceAll(codeBlock, '').match(/(?<=`)src\/[^`]+/g) ?? []),
    ]
      .filter((path) => !packed.some((entry) => `${path}/`.startsWith(`${entry.replace(/\/\*.*/, '')}/`)))
      .map((path) => `${name}: ${path}`),
  )
  assert.ok(manual.length > 30)
  assert.deepEqual(found, [])
})

test('only the upgrade guide and the benchmarks name an earlier or the current version of Keelson', () => {
  const minors = [JSON.parse(read('package.json')), ...releases].map(({ version }) => version.split('.')[1])
  // A number with a unit is a quantity, and one after a capitalized name is the version of another program.
  const version = new RegExp(
    `\\b(?:Keelson|[Rr]eleases?|[Vv]ersions?|before|since|from|of|on|up to|with) 0\\.(?:${minors.join('|')})(?:\\.\\d+)?\\b(?! ?(?:[mµ]?s|seconds?|cores?|times|[KMG]i?B)\\b|%)`,
    'g',
  )
  const found = pages
    .filter(
      ({ name }) =>
        /^(docs|helm)\//.test(name) && !/^docs\/(guides\/upgrade|reference\/benchmark(s|-results))\.md$/.test(name),
    )
    .flatMap(({ name, text }) =>
      (text.replaceAll(codeBlock, '').match(version) ?? []).map((words) => `${name}: ${words}`),
    )
  assert.deepEqual(found, [])
})

test('the nightly test of the Kubernetes guides covers every section with commands', () => {
  assert.match(kubernetesGuideCommands()[0] ?? '', /^helm install/)
})

test('the index links to every page of the manual', () => {
  const linked = new Set(listLinks('docs/README.md', read('docs/README.md')).map(({ path }) => path))
  assert.deepEqual(
    listFiles('docs', /\.md$/).filter((path) => !linked.has(path)),
    ['docs/README.md'],
  )
})

test('the alerts in docs/runbooks.md are up to date (npm run generate -- docs)', () => {
  const page = read('docs/runbooks.md')
  assert.equal(page, withAlertSections(page))
})

test('every npm script that a page names exists', () => {
  const { scripts } = JSON.parse(read('package.json'))
  for (const { name, text } of pages) {
    for (const [, script = ''] of text.matchAll(/npm run (?:-s )?([a-z0-9:]+)/g)) {
      assert.ok(script in scripts, `${name}: npm run ${script}`)
    }
  }
})

test('every flag in an example command is a flag of that program', () => {
  const reference = {
    keelson: read('docs/reference/configuration.md') + read('docs/reference/ignored.md'),
    keelsonctl: read('docs/reference/keelsonctl-reference.md'),
    proxy: read('docs/reference/programs.md'),
  }
  let seen = 0
  for (const { name, line } of lines) {
    const [, program, rest = ''] = /(?:^|[ /])(keelson|keelsonctl)(?:\.js)? (.*)/.exec(line) ?? []
    if ((program !== 'keelson' && program !== 'keelsonctl') || !/^\s*(\S*\/)?(node|keelson|ExecStart)/.test(line))
      continue
    const known = reference[/^(gateway|grpc-proxy) /.test(rest) ? 'proxy' : program]
    for (const [, flag = ''] of rest.matchAll(/(?:^| )--([a-z][a-z0-9-]*)/g)) {
      assert.ok(new RegExp(`--${flag}\\b`).test(known), `${name}: no --${flag} in ${line}`)
      seen++
    }
  }
  assert.ok(seen > 20)
})

test('no page runs a Keelson program through npx, which would download a package of that name', () => {
  for (const { name, text } of pages) assert.doesNotMatch(text, /npx (--yes |-y )?keelson/, name)
})

test('the systemd unit does not restart a member after a permanent failure', () => {
  const [, unit = ''] = /^RestartPreventExitStatus=(.*)$/m.exec(read('docs/guides/install.md')) ?? []
  assert.deepEqual(unit.split(' ').map(Number), Object.values(startupExitCodes))
})

test('the table of exit codes is up to date (npm run generate -- docs)', () => {
  const page = read('docs/guides/operations.md')
  assert.equal(page, withExitCodes(page))
})

test('docs/reference/data-directory.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/data-directory.md'), dataDirectoryPage())
})

test('docs/reference/bitnami-variables.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/bitnami-variables.md'), bitnamiVariablesPage())
})

test('every guarantee has a row in the table of the tests that check it', () => {
  const [page = ''] = read('docs/guarantees.md').split('\n## Exceptions\n')
  const guarantees = [...page.matchAll(/^- (.+?)\.(?: |$)/gm)].map(([, firstSentence]) => firstSentence)
  const [, table = ''] = /^\| Guarantee \|.*\n.*\n((?:\|.*\n)+)/m.exec(read('test/README.md')) ?? []
  assert.ok(guarantees.length > 15)
  assert.deepEqual(table.match(/(?<=^\| ).+?(?= \|)/gm), guarantees)
})

test("the list of automatic deletions gives the retention of each of the chart's examples that deletes history", () => {
  const rows = read('docs/concepts.md').matchAll(/^\| The chart's examples? (.+) \| (\d+) hours? \| `(\w+)` \|$/gm)
  const listed = [...rows].flatMap(([, names = '', hours, fit]) =>
    (names.match(/[\w-]+\.yaml/g) ?? []).map((name) => `${name} ${hours}h ${fit}`),
  )
  const actual = readdirSync(join(root, 'helm/keelson/examples')).flatMap((name) => {
    const { autoCompaction, compactToFit } = parse(read(`helm/keelson/examples/${name}`))
    return autoCompaction || compactToFit ? [`${name} ${autoCompaction?.retention} ${compactToFit}`] : []
  })
  assert.deepEqual(listed.sort(), actual.sort())
})

test('docs/reference/client-api.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/client-api.md'), clientApiPage())
})

test('no page for operators mentions protocol levels', () => {
  assert.deepEqual(
    manual.filter(({ text }) => /protocol level/i.test(text)).map(({ name }) => name),
    [],
  )
})

test('docs/reference/programs.md is up to date (npm run generate -- docs)', async () => {
  assert.equal(read('docs/reference/programs.md'), await programsPage())
})

test('docs/reference/ignored.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/ignored.md'), ignoredPage())
})

test('docs/reference/bitnami-values.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/bitnami-values.md'), bitnamiValuesPage())
})

test('docs/reference/kubernetes.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/kubernetes.md'), kubernetesPage())
})

test('docs/reference/input-limits.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/input-limits.md'), inputLimitsPage())
})

test('docs/reference/errors.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/errors.md'), errorsPage())
})

test('docs/reference/doctor.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/doctor.md'), doctorPage())
})

test('docs/reference/member-states.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/member-states.md'), memberStatesPage())
})
