/** Checks the rules in deploy/prometheus with promtool, and that each alert has a runbook. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { readAlertRules } from '../../scripts/alert-rules.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { goToolEnv } from '../support/go-environment.ts'
import { rules } from '../support/monitoring.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = join(root, 'deploy/prometheus')
const testFiles = ['', '.long', '.rollout', '.controller'].map((part) => `keelson.rules${part}.test.yaml`)
const promtool = process.env['PROMTOOL'] ?? 'promtool'
const missing = spawnSync(promtool, ['--version']).error !== undefined
const skip = missing ? 'promtool is not on the PATH (Debian: apt-get install prometheus)' : false

function runPromtool(args: readonly string[]): void {
  const { status, stdout, stderr } = spawnSync(promtool, args, {
    cwd: folder,
    env: goToolEnv,
    encoding: 'utf8',
    timeout: 600_000,
  })
  assert.equal(status, 0, `${stdout}${stderr}`)
}

for (const args of [
  ['check', 'rules', '--lint-fatal', 'keelson.rules.yaml'],
  ['test', 'rules', ...testFiles.slice(0, 1)],
])
  test(`promtool ${args.join(' ')}`, { skip }, () => runPromtool(args))

test(
  'the long situations, and those of rollouts and the controller, raise their alerts',
  {
    skip: skip || fullFormOnly,
  },
  () => runPromtool(['test', 'rules', ...testFiles.slice(1)]),
)

test('each situation raises the same alerts if every target has its own node and zone', {
  skip: skip || fullFormOnly,
}, (t) => {
  const directory = testDirectory(t)
  for (const name of testFiles) {
    const text = readFileSync(join(folder, name), 'utf8').replaceAll(
      /series: '.*?instance="([^"]+)"/g,
      '$&,node="$1",zone="$1"',
    )
    // A series such as 0x10 is no hexadecimal number.
    const file = parse(text.replaceAll(/(?<=values: )0x\d+(?= \})/g, "'$&'")) as {
      tests: { promql_expr_test?: { expr: string }[] }[]
    }
    // The other checks compare all labels, and a series about one member keeps that member's node.
    const tests = file.tests.map((situation) => ({
      ...situation,
      alert_rule_test: [],
      promql_expr_test: situation.promql_expr_test?.filter(({ expr }) => expr.includes('ALERTS')),
    }))
    writeFileSync(
      join(directory, name),
      JSON.stringify({ ...file, rule_files: [join(folder, 'keelson.rules.yaml')], tests }),
    )
  }
  runPromtool(['test', 'rules', ...testFiles.map((name) => join(directory, name))])
})

test('every rule that combines the pods of a cluster ignores the same labels of their nodes', () => {
  const lists = rules().flatMap(({ expr }) => expr.match(/(without|ignoring) \([^)]*\binstance\b[^)]*\)/g) ?? [])
  assert.ok(lists.length > 40)
  for (const list of lists)
    assert.match(
      list,
      /, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone[,)]/,
    )
})

test('every alert has a test in which it fires, a summary and a runbook section', () => {
  const situations = testFiles.map((name) => readFileSync(join(folder, name), 'utf8')).join()
  const rules = readAlertRules()
  assert.ok(rules.length > 25)
  for (const { alert, annotations } of rules) {
    assert.ok(situations.includes(`alertname="${alert}"`), `${alert} fires in no situation of the test`)
    assert.match(annotations.summary, /^[A-Z].+\.$/, alert)
    const [file = '', section = ''] = annotations.runbook_url.split('#')
    const page = readFileSync(join(root, file), 'utf8')
    const sections = [...page.matchAll(/^#+ (.+)$/gm)].map(([, title = '']) => slugOf(title))
    assert.ok(sections.includes(section), `${alert} points to ${file}#${section}, which is not there`)
  }
})

/** Builds a heading anchor as GitHub does. */
function slugOf(title: string): string {
  return title
    .toLowerCase()
    .replaceAll(/[^a-z0-9 -]/g, '')
    .replaceAll(' ', '-')
}
