/** Checks the rules in deploy/prometheus with promtool, and that each alert has a runbook. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { goToolEnv } from '../support/go-environment.ts'
import { alertRules } from '../support/monitoring.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = join(root, 'deploy/prometheus')
const testFiles = ['keelson.rules.test.yaml', 'keelson.rules.long.test.yaml', 'keelson.rules.rollout.test.yaml']
const promtool = process.env['PROMTOOL'] ?? 'promtool'
const missing = spawnSync(promtool, ['--version']).error !== undefined
const skip = missing ? 'promtool is not on the PATH (Debian: apt-get install prometheus)' : false

for (const args of [
  ['check', 'rules', 'keelson.rules.yaml'],
  ['test', 'rules', ...testFiles],
]) {
  test(`promtool ${args.join(' ')}`, { skip }, () => {
    const { status, stdout, stderr } = spawnSync(promtool, args, {
      cwd: folder,
      env: goToolEnv,
      encoding: 'utf8',
      timeout: 600_000,
    })
    assert.equal(status, 0, `${stdout}${stderr}`)
  })
}

test('every alert has a test in which it fires, a summary and a runbook section', () => {
  const situations = testFiles.map((name) => readFileSync(join(folder, name), 'utf8')).join()
  const rules = alertRules()
  assert.ok(rules.length > 25)
  for (const { alert, annotations } of rules) {
    assert.ok(situations.includes(`alertname="${alert}"`), `${alert} fires in no situation of the test`)
    assert.match(annotations['summary'] ?? '', /^[A-Z].+\.$/, alert)
    const [file = '', section = ''] = (annotations['runbook_url'] ?? '').split('#')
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
