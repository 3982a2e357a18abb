import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseCommandLine } from './command-line.ts'
import type { Config } from './config.ts'

const unlimited = Number.POSITIVE_INFINITY
const rotating = (json: string): string[] => [
  '--log-outputs=a.log',
  '--enable-log-rotation',
  `--log-rotation-config-json=${json}`,
]

function parse(argv: readonly string[], file = ''): Config & { warnings: string } {
  const result = parseCommandLine(argv, {}, () => file)
  assert.ok(result.kind === 'run', JSON.stringify(result))
  return { ...result.config, warnings: JSON.stringify(result.log.filter(({ level }) => level === 'warn')) }
}

test('false turns the audit log off', () => {
  for (const word of ['false', 'False', 'no', 'off', '0', 'none']) {
    assert.equal(parse([`--audit-log=${word}`]).audit, undefined)
    assert.equal(parse(['--config-file=c.yaml'], `audit-log: ${word}`).audit, undefined)
  }
  assert.equal(parse(['--audit-log=./false']).audit?.output, './false')
})

test('any other boolean names an audit file as in 0.3, with a warning', () => {
  for (const [word, policy] of Object.entries({ true: 'drop', YES: 'drop', 1: 'reject', off: 'reject' })) {
    const { audit, warnings } = parse([`--audit-log=${word}`, `--audit-log-on-failure=${policy}`])
    assert.equal(audit?.output, word)
    assert.match(warnings, /use stdout or a path/)
  }
  assert.doesNotMatch(parse(['--audit-log=./true']).warnings, /audit/)
})

test('a size of 0 turns the rotation of the audit log off', () => {
  assert.equal(parse(['--audit-log=a.log', '--audit-log-max-bytes=0']).audit?.maxBytes, unlimited)
})

test('a size of over 1 TiB is rejected', () => {
  const result = parseCommandLine([`--audit-log-max-bytes=${2 ** 40 + 1}`], {}, () => '')
  assert.match(JSON.stringify(result), /audit-log-max-bytes: want 0 to /)
})

test('log rotation settings are read as etcd reads them', () => {
  assert.equal(parse(['--log-rotation-config-json={']).logRotation, undefined)
  assert.deepEqual(parse(rotating('{"maxsize":0,"maxage":null,"other":1}')).logRotation, {
    maxBytes: 100 * 2 ** 20,
    maxAgeDays: unlimited,
    maxBackups: unlimited,
    localTime: false,
    compress: false,
  })
  assert.deepEqual(
    parse(rotating('{"MaxSize":1,"maxage":2,"maxbackups":3,"localtime":true,"compress":true}')).logRotation,
    { maxBytes: 2 ** 20, maxAgeDays: 2, maxBackups: 3, localTime: true, compress: true },
  )
})

test('invalid log rotation settings cause a warning, and no rotation', () => {
  for (const json of ['{', '[]', '1', '{"maxsize":"1"}', '{"maxage":0.5}', '{"compress":1}']) {
    const { logRotation, warnings } = parse(rotating(json))
    assert.equal(logRotation, undefined)
    assert.match(warnings, /invalid log rotation config/)
  }
})
