import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyEnvironmentFlags } from '../../tools/keelsonctl/shared/global-flags.ts'
import { bool, describeFlags, duration, integer, list, parseFlags, text, UsageFailure } from './flags.ts'

const specs = {
  endpoints: list('where', ['127.0.0.1:2379']),
  hex: bool('as hex'),
  interactive: bool('ask', false, 'i'),
  'write-out': text('form', 'simple', { short: 'w' }),
  rev: integer('revision'),
  timeout: duration('time', 5000),
}

const rows = [
  { name: 'arguments and flags in any order', words: ['get', '--hex', 'k', '--rev', '5'], args: ['get', 'k'], rev: 5 },
  { name: 'a value after an equals sign', words: ['--rev=7', 'k'], args: ['k'], rev: 7 },
  { name: 'a short flag with a separate value', words: ['-w', 'json', 'k'], args: ['k'], form: 'json' },
  { name: 'a short flag with an attached value', words: ['-wjson'], args: [], form: 'json' },
  { name: 'combined short flags', words: ['-iw', 'json'], args: [], form: 'json' },
  {
    name: 'arguments after -- are never flags',
    words: ['k', '--', '--rev', '-v'],
    args: ['k', '--rev', '-v'],
    dashAt: 1,
  },
  { name: 'a single dash is an argument', words: ['-'], args: ['-'] },
]

for (const { name, words, args, rev = 0, form = 'simple', dashAt } of rows) {
  test(`flags: ${name}`, () => {
    const parsed = parseFlags(words, specs)
    assert.deepEqual(parsed.args, args)
    assert.equal(parsed.values['rev'], rev)
    assert.equal(parsed.values['write-out'], form)
    assert.equal(parsed.dashAt, dashAt)
  })
}

const refusals = [
  { words: ['--rve', '5'], want: 'unknown flag: --rve\nDid you mean --rev?' },
  { words: ['-x'], want: "unknown shorthand flag: 'x' in -x" },
  { words: ['--rev'], want: 'flag needs an argument: --rev' },
  {
    words: ['--rev=x'],
    want: 'invalid argument "x" for "--rev" flag: strconv.ParseInt: parsing "x": invalid syntax',
  },
  {
    words: ['--hex=maybe'],
    want: 'invalid argument "maybe" for "--hex" flag: strconv.ParseBool: parsing "maybe": invalid syntax\nUse true or false.',
  },
  {
    words: ['--timeout=5'],
    want: 'invalid argument "5" for "--timeout" flag: time: missing unit in duration "5"\nUse a number with one of the units ns, us, ms, s, m and h, such as 30s or 1h30m.',
  },
]

for (const { words, want } of refusals) {
  test(`flags: ${words.join(' ')} is rejected`, () => {
    assert.throws(
      () => parseFlags(words, specs),
      (error) => error instanceof UsageFailure && error.message === want,
    )
  })
}

test('a repeated list flag accumulates values and replaces its default', () => {
  const parsed = parseFlags(['--endpoints', 'a,b', '--endpoints=c'], specs)
  assert.deepEqual(parsed.values['endpoints'], ['a', 'b', 'c'])
  assert.deepEqual(parseFlags([], specs).values['endpoints'], ['127.0.0.1:2379'])
})

test('environment variables fill in unset flags, and KEELSONCTL_ takes precedence over ETCDCTL_', () => {
  const environment = { ETCDCTL_WRITE_OUT: 'json', KEELSONCTL_REV: '3', ETCDCTL_REV: '4' }
  const { values, given } = applyEnvironmentFlags(parseFlags([], specs), specs, environment)
  assert.equal(values['write-out'], 'json')
  assert.equal(values['rev'], 3)
  assert.ok(given.has('rev'))
})

test('setting both a flag and its environment variable is rejected', () => {
  const parsed = parseFlags(['--rev=1'], specs)
  assert.throws(() => applyEnvironmentFlags(parsed, specs, { ETCDCTL_REV: '4' }), /ETCDCTL_REV and --rev are both set/)
})

test('help shows each flag with its short form, type and default', () => {
  const help = describeFlags({ 'write-out': specs['write-out'], hex: specs.hex })
  assert.equal(help, '      --hex                as hex\n  -w, --write-out string   form (default "simple")\n')
})
