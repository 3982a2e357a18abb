import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { Failure } from '../../platform/command-line/failure.ts'
import { parseFlags } from '../../platform/command-line/flags.ts'
import { Code } from '../../rules/errors.ts'
import { referencePage } from './help/reference-page.ts'
import { program as lazyProgram } from './program.ts'
import { rethrowExplorerError } from './shared/explorer.ts'
import { globalFlags } from './shared/global-flags.ts'
import { type LazyProgram, listCommandNames, loadCommands } from './shared/lazy-program.ts'
import { commandHelp, findCommand, formatHelp, optionsHelp, runProgram } from './shared/program.ts'

const program = await loadCommands(lazyProgram)

function helpText(...words: string[]): string {
  const asked = findCommand(program, words)
  return asked.kind === 'help' ? asked.text : `command ${asked.command.name}`
}

const rows = [
  { name: 'a command and its arguments', words: ['get', 'k', '--rev=3'], command: 'get', rest: ['k', '--rev=3'] },
  {
    name: 'global flags before the command',
    words: ['-w', 'json', '--hex', 'get', 'k'],
    command: 'get',
    rest: ['-w', 'json', '--hex', 'k'],
  },
  { name: 'a subcommand', words: ['lease', 'grant', '5'], command: 'grant', rest: ['5'] },
  {
    name: 'flags between a group and its subcommand',
    words: ['member', '-w', 'table', 'list'],
    command: 'list',
    rest: ['-w', 'table'],
  },
  {
    name: "a command's flags before the command",
    words: ['--skip-hash-check', '--data-dir', 'd', '--name', 'get', 'snapshot', 'restore', 'f'],
    command: 'restore',
    rest: ['--skip-hash-check', '--data-dir', 'd', '--name', 'get', 'f'],
  },
  {
    name: "a subcommand's flag after its group",
    words: ['snapshot', '--data-dir', 'save', 'restore', 'f'],
    command: 'restore',
    rest: ['--data-dir', 'save', 'f'],
  },
  { name: 'a switch before its command', words: ['--prefix', 'get', 'k'], command: 'get', rest: ['--prefix', 'k'] },
  {
    name: 'the same name with a value before another command',
    words: ['--prefix', 'a/', 'import', 'f'],
    command: 'import',
    rest: ['--prefix', 'a/', 'f'],
  },
  {
    name: 'a switch before a global flag',
    words: ['--prefix', '-w', 'json', 'get', 'k'],
    command: 'get',
    rest: ['--prefix', '-w', 'json', 'k'],
  },
  { name: 'another name', words: ['compact', '5'], command: 'compaction', rest: ['5'] },
  { name: 'a unique prefix of a command', words: ['memb', 'li'], command: 'list', rest: [] },
]

for (const { name, words, command, rest } of rows) {
  test(`program: ${name}`, () => {
    const asked = findCommand(program, words)
    assert.ok(asked.kind === 'command')
    assert.deepEqual([asked.command.name, asked.words], [command, rest])
  })
}

test('program: each command is listed under its own name', () => {
  const names = program.sections.flatMap(({ entries }) => entries.map(({ name }) => name))
  assert.deepEqual(listCommandNames(lazyProgram), names)
})

/** Runs a command line with `--help`, and returns the commands that it has loaded and its output. */
async function traceLoads(line: string): Promise<{ loaded: string[]; output: string }> {
  const loaded: string[] = []
  const sections: LazyProgram['sections'] = lazyProgram.sections.map(({ title, loaders }) => {
    const traced = Object.entries(loaders).map(([name, load]) => [name, () => load().finally(() => loaded.push(name))])
    return { title, loaders: Object.fromEntries(traced) }
  })
  const stdout = new PassThrough({ encoding: 'utf8' })
  const streams = { stdin: new PassThrough(), stdout, stderr: stdout }
  await runProgram({ ...lazyProgram, sections }, [...line.split(' '), '--help'], {}, streams)
  return { loaded, output: stdout.read() }
}

for (const [line, only] of [
  ['get put', 'get'],
  ['--user put --hex --endpoints=a:1 -w json get k', 'get'],
  ['lease grant', 'lease'],
  ['--name get snapshot restore', undefined],
  ['compact', undefined],
  ['memb li', undefined],
  ['-- get', undefined],
] as const) {
  test(`program: "${line}" loads ${only ?? 'every command'}, and finds the same command as with all loaded`, async () => {
    const { loaded, output } = await traceLoads(line)
    assert.deepEqual(loaded.toSorted(), only === undefined ? listCommandNames(lazyProgram).toSorted() : [only])
    assert.equal(output, formatHelp(program, line.split(' ')))
  })
}

test('program: options lists the exit codes in ascending order', () => {
  const [, table = ''] = optionsHelp().split('Exit codes:')
  assert.deepEqual(table.match(/(?<=^ +)\d+/gm)?.map(Number), [0, 1, 2, 3, 4, 5, 128, 130, 143])
})

test('program: options explains the exit code of a command that the endpoint lacks', () => {
  assert.throws(() => rethrowExplorerError({ code: Code.Unimplemented }), { code: 4 })
  assert.match(optionsHelp(), /^ +4 .*does not support the command$/m)
})

const refusals = [
  { words: ['putt', 'a'], want: /^unknown command "putt" for "keelsonctl"\n\nDid you mean this\?\n\tput\n/ },
  {
    words: ['lease', 'grnt'],
    want: /^unknown command "grnt" for "keelsonctl lease"\n\nDid you mean this\?\n\tgrant\n/,
  },
  { words: ['de'], want: /^unknown command "de" for "keelsonctl"\n\nDid you mean this\?\n\tdel\n\tdefrag\n/ },
  { words: ['set', 'a', 'b'], want: /Did you mean this\?\n\tput\n\n/ },
  { words: ['ls'], want: /Did you mean this\?\n\tget --prefix --keys-only PREFIX\n\n/ },
  { words: ['delete', 'a'], want: /Did you mean this\?\n\tdel\n\n/ },
  { words: ['user', 'keys'], want: /^(?!.*--prefix)unknown command/s },
  { words: ['member', 'ls'], want: /Did you mean this\?\n\tlist\n\n/ },
  { words: ['lease', 'delete'], want: /Did you mean this\?\n\trevoke\n\n/ },
  { words: ['qqqqqqqq'], want: /^unknown command "qqqqqqqq" for "keelsonctl"\nRun 'keelsonctl --help' for usage\.$/ },
]

for (const { words, want } of refusals) {
  test(`program: ${words.join(' ')} is rejected with a suggestion`, () => {
    assert.throws(
      () => findCommand(program, words),
      (error) => error instanceof Failure && error.code === 1 && want.test(error.message),
    )
  })
}

test("program: help lists all commands, a group's subcommands, and a command's flags", () => {
  for (const { entries } of program.sections) {
    for (const { name, summary } of entries)
      assert.ok(helpText().includes(`${name} `) && formatHelp(program, []).includes(summary))
  }
  assert.match(helpText('lease'), /^Available Commands:\n {2}grant /m)
  assert.match(formatHelp(program, ['lease', 'grant']), /^Starts a lease that expires/)
  assert.match(optionsHelp(), /--endpoints strings .*\(default \[127\.0\.0\.1:2379\]\)/)
  const get = findCommand(program, ['get'])
  assert.ok(get.kind === 'command')
  assert.match(commandHelp(program, get.command), /^ {2}keelsonctl get \[options\] <key> \[range_end\] \[flags\]$/m)
})

test('program: every command has a summary and a usage line', () => {
  const commands = program.sections
    .flatMap(({ entries }) => entries)
    .flatMap((entry) => ('run' in entry ? [entry] : entry.commands))
  for (const { name, usage, summary } of commands) {
    assert.ok(summary !== '' && usage.includes(name), name)
  }
})

test('docs/reference/keelsonctl-reference.md is up to date (npm run generate -- docs)', () => {
  const page = readFileSync(new URL('../../../docs/reference/keelsonctl-reference.md', import.meta.url), 'utf8')
  assert.equal(page, referencePage(program))
})

const commands = program.sections
  .flatMap(({ entries }) => entries)
  .flatMap((each) => ('run' in each ? [each] : each.commands))

test('every example runs its own command with flags that exist, and appears in the help', () => {
  const examples = commands.flatMap((command) => (command.examples ?? []).map((example) => ({ command, example })))
  assert.ok(examples.length > 20)
  for (const { command, example } of examples) {
    const asked = findCommand(program, example.split(' '))
    assert.ok(asked.kind === 'command' && asked.command === command, example)
    parseFlags(asked.words, { ...globalFlags, ...command.flags })
    assert.ok(commandHelp(program, command).includes(`\n  keelsonctl ${example}\n`), example)
  }
})

test('every summary is a phrase in the third person without a period', () => {
  const groups = program.sections.flatMap(({ entries }) => entries)
  for (const { summary } of [...groups, ...commands]) assert.match(summary, /^[A-Z][a-z]+s,? .*[^.]$/)
})
