import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCommandPrefixes, qualifyCommands } from './advice.ts'

const prefixes = formatCommandPrefixes(
  { namespace: 'shop', context: '$& b', kubeconfig: '', release: 'k' },
  'keelsonctl',
)
const flags = "-n shop --context '$& b'"

test('each advised command gets the selection once', () => {
  const text = "run keelsonctl alarm disarm or 'kubectl keelson cleanup'. To confirm: kubectl annotate statefulset k"
  const own = `keelsonctl ${flags} --release k`
  const expected = `run ${own} alarm disarm or '${own} cleanup'. To confirm: kubectl ${flags} annotate statefulset k`
  assert.equal(qualifyCommands(text, prefixes), expected)
  assert.equal(qualifyCommands(expected, prefixes), expected)
  assert.equal(qualifyCommands('kubectl keelson -n shop --release k auth disable', prefixes), `${own} auth disable`)
})

test("a command for a member's files, and a mere mention of a program, stay as they are", () => {
  for (const text of [
    'run keelsonctl kept list in its pod',
    "save it with 'keelsonctl snapshot save --data-dir' in the pod",
    'kubectl proxy exited with code 1',
    'cannot run kubectl: /bin/keelsonctl is missing',
  ])
    assert.equal(qualifyCommands(text, prefixes), text)
})
