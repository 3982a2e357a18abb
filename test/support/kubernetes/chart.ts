/**
 * Chart helpers for tests and `npm run generate -- chart`: locating Helm, rendering, and generating the derived files.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { goToolEnv } from '../go-environment.ts'

const run = promisify(execFile)
export const root = fileURLToPath(new URL('../../..', import.meta.url))
export const chartFolder = join(root, 'helm/keelson')
export const goldenFolder = join(root, 'test/helm/golden')
export const manifestsFile = join(root, 'deploy/manifests/keelson.yaml')
export const readmeFile = join(chartFolder, 'README.md')
export const valueNamesFile = join(chartFolder, 'files/value-names.json')
const valuesFolder = join(root, 'test/helm/values')

/** The Go module that pins Helm's version. */
export const helmModule = join(root, 'test/k8s/plane/helm')
export const helmVersion = /helm\.sh\/helm\/v4 (v\S+)/.exec(readFileSync(join(helmModule, 'go.mod'), 'utf8'))?.[1]
assert.ok(helmVersion !== undefined, `${helmModule}/go.mod does not require Helm`)
/** The output path of `npm run tools -- helm`. */
export const cachedHelm = join(
  process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
  'keelson',
  `helm-${helmVersion}`,
  'helm',
)

/** Finds Helm from `HELM`, the output of `npm run tools -- helm`, or the PATH. Returns undefined if there is none. */
export function helmProgram(): string | undefined {
  const onPath = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'helm'))
  return [process.env['HELM'] ?? '', cachedHelm, ...onPath].find((path) => path !== '' && existsSync(path))
}

/** The reason to skip tests that need Helm, or false if it is available. */
export const noHelm =
  helmProgram() === undefined ? 'no helm (HELM, PATH): npm run tools -- helm builds it, given Go' : false

/** Each Helm release assumes another Kubernetes version. */
const kubeVersion = '--kube-version=1.31.0'

/**
 * @returns Helm's output
 * @throws Error with its error output if it fails
 */
export async function helm(...words: readonly string[]): Promise<string> {
  const program = helmProgram()
  if (program === undefined) throw new Error(String(noHelm))
  const { stdout } = await run(program, [...words], { env: goToolEnv, maxBuffer: 64 * 1024 * 1024, timeout: 60_000 })
  return stdout
}

/** Returns the values files to render the chart with, by name. */
export function valuesFiles(folder = valuesFolder): ReadonlyMap<string, string> {
  const names = readdirSync(folder).sort()
  return new Map(names.map((name) => [basename(name, '.yaml'), join(folder, name)]))
}

/** @param options `apiVersions` lists the cluster's APIs beyond the built-in ones */
export async function template(
  valuesFile: string,
  options: { chart?: string; set?: string; apiVersions?: readonly string[] } = {},
): Promise<string> {
  const set = options.set === undefined ? [] : [`--set=${options.set}`]
  const apis = (options.apiVersions ?? []).map((name) => `--api-versions=${name}`)
  const chart = options.chart ?? chartFolder
  return helm(
    'template',
    'keelson',
    chart,
    kubeVersion,
    '--namespace=keelson',
    `--values=${valuesFile}`,
    ...set,
    ...apis,
  )
}

export async function lint(valuesFile: string): Promise<string> {
  return helm('lint', '--strict', kubeVersion, `--values=${valuesFile}`, chartFolder)
}

/** Helm 4 keeps the blank lines at the end of a document, and Helm 3 does not. */
function splitDocuments(rendered: string): string[] {
  return rendered.split(/^---\n/m).map((text) => text.replace(/\s+$/, '\n'))
}

/** Omits the documents that are copies of files: scripts, rules and dashboards. */
export function golden(rendered: string): string {
  const copied = /\/templates\/(scripts|monitoring\/prometheusrule|monitoring\/dashboard)\.yaml/
  const documents = splitDocuments(rendered).filter((text) => !copied.test(text))
  return documents.join('---\n')
}

/** Produces manifests for kubectl users, without tests, test scripts, Helm labels or a namespace. */
export function manifests(rendered: string): string {
  const documents = splitDocuments(rendered).filter(
    (text) => text.trim() !== '' && !/helm\.sh\/hook: test|\/templates\/scripts\.yaml/.test(text),
  )
  const header = `# The chart helm/keelson for kubectl, made by \`npm run generate -- chart\`; do not edit.
#
#   kubectl apply -f keelson.yaml
`
  const plain = documents
    .join('---\n')
    .replace(/^# Source: .*\n/gm, '')
    .replace(/^ *(helm\.sh\/chart|app\.kubernetes\.io\/managed-by): .*\n/gm, '')
    .replace(/^ *namespace: "keelson"\n/gm, '')
    .replaceAll('keelson-peers.keelson.svc', 'keelson-peers')
  return `${header}---\n${plain}`
}

interface Schema {
  readonly description?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: unknown
  readonly enum?: readonly string[]
}

const readSchema = (): Schema => JSON.parse(readFileSync(join(chartFolder, 'values.schema.json'), 'utf8'))

/** The path and the known keys of each section in which the schema allows other keys. Any chart may add to `global`. */
function listOpenSections({ properties, additionalProperties }: Schema, path: readonly string[]): [string, string[]][] {
  if (properties === undefined || path[0] === 'global') return []
  const nested = Object.entries(properties).flatMap(([name, below]) => listOpenSections(below, [...path, name]))
  return additionalProperties === undefined ? [[path.join('.'), Object.keys(properties)], ...nested] : nested
}

/** Generates the file with which the templates reject unknown values. */
export function valueNames(): string {
  return `${JSON.stringify(Object.fromEntries(listOpenSections(readSchema(), [])), undefined, 2)}\n`
}

/** Writes the chart `shop`, which embeds the chart in `folder` under the alias `etcd`, with `section` as its values. */
export function writeParentChart(directory: string, section: object, folder = chartFolder): string {
  const { name, version } = parse(readFileSync(join(folder, 'Chart.yaml'), 'utf8'))
  const dependencies = [{ name, version, alias: 'etcd', condition: 'etcd.enabled' }]
  cpSync(folder, join(directory, 'charts', name), { recursive: true })
  writeFileSync(join(directory, 'Chart.yaml'), stringify({ apiVersion: 'v2', name: 'shop', version, dependencies }))
  writeFileSync(join(directory, 'values.yaml'), stringify({ etcd: section }))
  return directory
}

/** Returns one table row per value: path, default and description. */
function valueRows(schema: Schema, values: unknown, path: string): string[] {
  if (schema.properties === undefined || schema.description !== undefined) {
    const choices = schema.enum === undefined ? '' : ` One of ${schema.enum.map((word) => `\`"${word}"\``).join(', ')}.`
    return [`| \`${path}\` | \`${JSON.stringify(values)}\` | ${schema.description ?? ''}${choices} |`]
  }
  return Object.entries(schema.properties).flatMap(([name, below]) => {
    const value = (values as Readonly<Record<string, unknown>> | undefined)?.[name]
    return valueRows(below, value, path === '' ? name : `${path}.${name}`)
  })
}

/** Generates the chart's README from its schema and defaults. */
export function readme(): string {
  const rows = valueRows(readSchema(), parse(readFileSync(join(chartFolder, 'values.yaml'), 'utf8')), '')
  return `# The chart \`keelson\`

Generated from \`values.schema.json\` and \`values.yaml\` by \`npm run generate -- chart\`. Do not edit. For usage, see
\`docs/guides/kubernetes.md\`. Values that are not in this table are rejected, unless the chart is a dependency.

| value | default | meaning |
|---|---|---|
${rows.join('\n')}
`
}

/** Files copied into the chart, which can only read its own files: source, destination and name pattern. */
const copiedFiles = [
  { from: 'deploy/prometheus', to: 'files/prometheus', which: /\.rules\.yaml$/ },
  { from: 'deploy/grafana', to: 'files/grafana', which: /\.json$/ },
]

function filesOf(folder: string, which: RegExp): ReadonlyMap<string, string> {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => which.test(name)) : []
  return new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]))
}

export interface Copies {
  readonly to: string
  readonly wanted: ReadonlyMap<string, string>
  readonly there: ReadonlyMap<string, string>
}

/** Returns the expected and actual contents of the chart's copies of rules and dashboards. */
export function copies(): readonly Copies[] {
  return copiedFiles.map(({ from, to, which }) => {
    const folder = join(chartFolder, to)
    return { to: folder, wanted: filesOf(join(root, from), which), there: filesOf(folder, /./) }
  })
}

export type Manifest = {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> }
} & Readonly<Record<string, unknown>>

/** @throws Error if the text is not YAML or a document is not a Kubernetes object */
export function parseManifests(text: string): readonly Manifest[] {
  return parseAllDocuments(text, { strict: true, uniqueKeys: true }).flatMap((document) => {
    if (document.errors[0] !== undefined) throw document.errors[0]
    return document.contents === null ? [] : [document.toJS() as Manifest]
  })
}

/** Returns a nested field of a Kubernetes object, asserting that it exists. */
export function at<T>(manifest: unknown, ...path: readonly string[]): T {
  let value = manifest
  for (const name of path) {
    assert.ok(typeof value === 'object' && value !== null && name in value, `no ${path.join('.')}`)
    value = (value as Readonly<Record<string, unknown>>)[name]
  }
  return value as T
}
