/** Whatever a user mistypes, no output of the configuration contains a secret. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLoggerTo } from '../../platform/telemetry/log.ts'
import { parseCommandLine } from './command-line.ts'
import { type Environment, variableSuffix } from './environment.ts'
import { flagNames, flags } from './flags.ts'
import { checkInitialCluster } from './initial-cluster.ts'

function assertHidden(argv: readonly string[], env: Environment = {}, file = ''): void {
  const result = parseCommandLine(argv, env, () => file)
  const output = result.kind === 'exit' ? [result.stderr] : []
  const sink = { write: (line: string) => void output.push(line), close: () => {} }
  const logger = createLoggerTo(sink, { level: 'debug', format: 'json' })
  for (const { level, msg, fields } of result.log) logger[level](msg, fields)
  if (result.kind === 'run')
    logger.info('settings', { ...result.config.effective, problem: checkInitialCluster(result.config) })
  assert.doesNotMatch(output.join(), /hunter/, `${JSON.stringify([argv, env, file])} printed ${output}`)
}

test('no flag or variable shows the login of a URL', () => {
  for (const name of flagNames.filter((name) => !['bool', 'int', 'uint'].includes(flags[name].kind.typeName))) {
    assertHidden([`--${name}=https://ann:hunter2@h:1`])
    assertHidden([], { [`ETCD_${variableSuffix(name)}`]: 'https://ann:hunter2@h:1' })
  }
})

test('a list of rules, which holds no text to hide, is logged as it is', () => {
  const result = parseCommandLine(['--leader-priority-rules=name:m1=2'], {}, () => '')
  assert.ok(result.kind === 'run')
  assert.match(JSON.stringify(result.config.effective['leader-priority-rules']), /m1/)
})

test('a password in an address is hidden whatever its characters', () => {
  for (const password of ['hunter,hunter', 'hunter hunter', 'hunter/@"hunter', '1,hunter', 'hunter?a=hunter']) {
    for (const url of [`http://ann:${password}@h:1`, `ann:${password}@h:1`, `http://a:1,tcp://ann:${password}@h`]) {
      for (const name of ['follow', 'listen-client-urls', 'discovery-endpoints', 'controller-url'])
        assertHidden([`--${name}`, url])
      assertHidden([`--initial-cluster=default=${url}`])
      assertHidden([], { ETCD_JOIN: url })
    }
  }
})

test('an error in the config file quotes no password', () => {
  for (const file of [
    'follow-password: hunter2\n\tname: a',
    'follow-password: hunter2: x',
    'follow-password: "hunter2\nname: a',
    ...['*', '|', '>', '@', '[', ']'].map((first) => `follow-password: ${first}hunter2`),
    '{follow-password:hunter2}',
    'follow: http://ann:hunter, hunter@h:1',
    'folow-password: hunter2',
  ])
    assertHidden(['--config-file=f'], {}, file)
})

test('a mistyped command line or variable shows no password', () => {
  for (const argv of [
    ['--follow-user', 'root', 'hunter2'],
    ['--follow-password=', 'hunter2'],
    ['--follow-password hunter2'],
    ['---follow-password=hunter2'],
    ['KEELSON_FOLLOW_PASSWORD=hunter2'],
    ['https://ann:hunter2@h:1'],
    ['--key-file=-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----'],
  ])
    assertHidden(argv)
  assertHidden([], { ETCD_S3_SECRET_KEY: 'hunter2', KEELSON_ANYTHING: 'hunter2', ETCD_DISCOVERY_TOKEN: 'hunter2' })
})
