/** Command dispatch: finds the command for a command line, prints help, and reports failures. */

import { redactStrayWord, redactText } from '../../../base/redact.ts'
import { RequestError } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import {
  bool,
  describeFlags,
  type FlagSpec,
  type FlagSpecs,
  parseFlags,
  resolveAlias,
  UsageFailure,
} from '../../../platform/command-line/flags.ts'
import { escapeLines } from '../../../platform/command-line/go-text.ts'
import { suggestName } from '../../../platform/command-line/suggest-name.ts'
import { adviseOnPermissions } from '../../../platform/io/permission-advice.ts'
import { Code } from '../../../rules/errors.ts'
import type { Command, Group } from './command.ts'
import { adviseOnMissingLogin } from './deployment.ts'
import { describeExitCodes } from './exit-codes.ts'
import {
  applyEnvironmentFlags,
  checkTlsFlags,
  connectionFlags,
  type GlobalValues,
  globalFlags,
  kubernetesFlags,
} from './global-flags.ts'
import { type LazyProgram, listCommandNames, loadCommands } from './lazy-program.ts'
import { memberListAdvice } from './member-argument.ts'
import { Session, type Streams, write } from './session.ts'
import { adviseOnTimeout } from './timeout-advice.ts'

export interface Section {
  readonly title: string
  readonly entries: readonly (Command | Group)[]
}

export interface Program {
  readonly name: string
  readonly summary: string
  readonly sections: readonly Section[]
  /** True if commands address a release on Kubernetes even without a flag that selects one. */
  readonly isKubectlPlugin?: boolean
  /** True if the program was started through a link named `etcdctl`. */
  readonly isEtcdctl?: boolean
}

const helpFlag = { help: bool('show this help', false, 'h') }

/** Runs a command line and returns the exit code. */
export async function runProgram(
  lazyProgram: LazyProgram,
  words: readonly string[],
  environment: NodeJS.ProcessEnv,
  streams: Streams = process,
): Promise<number> {
  const program = await loadCommands(lazyProgram, selectCommands(lazyProgram, words))
  let found: Command | undefined
  let debug = false
  let started: Session | undefined
  try {
    const resolved = findCommand(program, words)
    if (resolved.kind === 'help') {
      await write(streams.stdout, [resolved.text])
      return 0
    }
    found = resolved.command
    const specs = { ...globalFlags, ...found.flags, ...helpFlag }
    const commandLine = parseFlags(resolved.words, specs)
    if (commandLine.values['help'] === true) {
      await write(streams.stdout, [commandHelp(program, found)])
      return 0
    }
    // As in etcdctl, the boolean `--cluster` is the only command-specific flag that the environment can set.
    const { cluster } = specs as FlagSpecs
    const inherited: FlagSpecs = cluster?.fallback === false ? { ...connectionFlags, cluster } : connectionFlags
    const usesKubernetes =
      program.isKubectlPlugin === true || Object.keys(kubernetesFlags).some((name) => commandLine.given.has(name))
    const keepsText = found.ignoresEtcdctlJson === true && environment['ETCDCTL_WRITE_OUT'] === 'json'
    const variables = keepsText ? { ...environment, ETCDCTL_WRITE_OUT: '' } : environment
    const parsed = applyEnvironmentFlags(commandLine, inherited, variables, usesKubernetes)
    // Safe, because both types are derived from the specs that parsed the values.
    const globals = parsed.values as unknown as GlobalValues
    debug = globals.debug
    checkTlsFlags(globals, parsed.given)
    const flags = { globals, given: parsed.given, typed: commandLine.given, usesKubernetes, programName: program.name }
    await using session = new Session(flags, environment, streams)
    started = session
    const { values, args, dashAt, given } = parsed
    await found.run({ program: lazyProgram, session, flags: values as never, args, dashAt, given })
    return 0
  } catch (error) {
    return reportFailure(program, found, error, { debug, environment, stderr: streams.stderr, session: started })
  }
}

/**
 * Returns the names of the commands that `findCommand` needs for a command line. One is enough if the line names it in full, after
 * global flags only. Help, abbreviations, aliases, suggestions and a command's own flag before its name depend on all commands.
 */
function selectCommands(program: LazyProgram, words: readonly string[]): string[] {
  const names = listCommandNames(program)
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? ''
    if (!word.startsWith('-')) return names.includes(word) ? [word] : names
    if (word.includes('=')) continue
    const global = findFlag(word, globalFlags)
    if (global === undefined) return names
    if (global.typeName !== '') at++
  }
  return names
}

interface FailureOutput {
  readonly debug: boolean
  readonly environment: NodeJS.ProcessEnv
  readonly stderr: Streams['stderr']
  /** Undefined if the command line was rejected. */
  readonly session: Session | undefined
}

/** Prints the error and returns the exit code. */
function reportFailure(
  program: Program,
  found: Command | undefined,
  error: unknown,
  { debug, environment, stderr, session }: FailureOutput,
): number {
  const failure =
    error instanceof Failure ? error : new Failure(getExitCode(error), formatErrorMessage(error), { cause: error })
  const qualify = (message: string): string => session?.qualify(message) ?? message
  const show = (text: string): string => escapeLines(redactText(text))
  if (failure.message !== '') stderr.write(`Error: ${show(qualify(failure.message))}\n`)
  const advice = adviseOnPermissions(error) ?? adviseOnMissingLogin(error, environment)
  if (advice !== undefined) stderr.write(`${escapeLines(advice)}\n`)
  if (error instanceof RequestError && unknownMemberReasons.includes(error.reason))
    stderr.write(`${qualify(memberListAdvice)}\n`)
  const reason = findConnectionError(error)
  if (reason !== undefined) stderr.write(`  ${show(reason)}\n`)
  const timeoutAdvice = found && session && adviseOnTimeout(error, found, session)
  if (timeoutAdvice !== undefined) stderr.write(`${show(qualify(timeoutAdvice))}\n`)
  if (failure instanceof UsageFailure && found !== undefined) stderr.write(commandUsage(program, found))
  if (debug) for (const cause of listCauses(error)) stderr.write(`  because: ${show(cause)}\n`)
  const isGeneralError = failure.code === ExitCode.Error && failure.message !== ''
  return isGeneralError ? (found?.errorExitCode ?? failure.code) : failure.code
}

const unknownMemberReasons: readonly string[] = ['MemberNotFound', 'BadLeaderTransferee']

/** A rejected login is reported as a connection failure. */
const loginFailureReasons: readonly string[] = ['AuthFailed', 'NoPasswordUser']

function getExitCode(error: unknown): number {
  const loginFailed = error instanceof RequestError && loginFailureReasons.includes(error.reason)
  return loginFailed ? ExitCode.BadConnection : ExitCode.Error
}

function formatErrorMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  // An error that is not one of etcd's named errors is printed with its gRPC status, as etcdctl prints it.
  const isUnnamed =
    error instanceof RequestError && error.code === Code.Unknown && !error.message.startsWith('etcdserver: ')
  return isUnnamed ? `rpc error: code = Unknown desc = ${error.message}` : error.message
}

function listCauses(error: unknown): string[] {
  if (!(error instanceof Error) || error.cause === undefined) return []
  return [formatErrorMessage(error.cause), ...listCauses(error.cause)]
}

/** Finds the connection error behind an error that only reports a timeout. */
function findConnectionError(error: unknown): string | undefined {
  return listCauses(error).find((text) => text.startsWith('cannot connect to'))
}

export type ResolvedCommand =
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'command'; readonly command: Command; readonly words: readonly string[] }

/** Flags may appear before and between the words of the command's name. Throws for an unknown command. */
export function findCommand(program: Program, words: readonly string[]): ResolvedCommand {
  const entries = program.sections.flatMap((section) => section.entries)
  const first = nextWord(words, 0, entries)
  if (first === undefined) return { kind: 'help', text: programHelp(program) }
  const name = words[first] ?? ''
  const rest = words.filter((_, at) => at !== first)
  const entry = findEntry(program.name, entries, name, redactStrayWord(words, first))
  if ('run' in entry) return { kind: 'command', command: entry, words: rest }
  const second = nextWord(rest, first, entry.commands)
  if (second === undefined) return { kind: 'help', text: groupHelp(program, entry) }
  const command = findEntry(
    `${program.name} ${entry.name}`,
    entry.commands,
    rest[second] ?? '',
    redactStrayWord(rest, second),
  )
  return { kind: 'command', command, words: rest.filter((_, at) => at !== second) }
}

/** Returns the index of the first word that is neither a flag nor its value. That word should name one of `entries`. */
function nextWord(words: readonly string[], from: number, entries: readonly (Command | Group)[]): number | undefined {
  for (let at = from; at < words.length; at++) {
    const word = words[at] ?? ''
    if (word === '--') return undefined
    if (!word.startsWith('-')) return at
    if (takesValue(word, words[at + 1] ?? '', entries)) at++
  }
  return undefined
}

/**
 * True if `next` is the value of a flag that comes before its command. The same name can be a switch of one command and take a value
 * in another, so `next` decides: `--prefix get KEY` is a `get`, and `--prefix /app/ import FILE` is an `import`.
 */
function takesValue(flag: string, next: string, entries: readonly (Command | Group)[]): boolean {
  const global = findFlag(flag, globalFlags)
  if (global !== undefined) return global.typeName !== ''
  const listTypes = (owners: readonly (Command | Group)[]): string[] =>
    owners
      .flatMap((owner) => ('run' in owner ? [owner] : owner.commands))
      .flatMap(({ flags }) => findFlag(flag, flags)?.typeName ?? [])
  if (next.startsWith('-')) return false
  const exact = findExact(entries, next)
  const named = exact === undefined ? findByPrefix(entries, next) : [exact]
  if (named.length === 1 && listTypes(named).includes('')) return false
  return listTypes(entries).some((typeName) => typeName !== '')
}

/** Returns undefined for a word that includes its value, such as `--rev=3`. */
function findFlag(word: string, specs: FlagSpecs): FlagSpec<unknown> | undefined {
  const name = resolveAlias(word.replace(/^-+/, ''), specs)
  return Object.entries(specs).find(([long, { short }]) => long === name || short === name)?.[1]
}

interface Named {
  readonly name: string
  readonly aliases?: readonly string[]
}

function findExact<T extends Named>(entries: readonly T[], name: string): T | undefined {
  return entries.find((entry) => entry.name === name || (entry.aliases ?? []).includes(name))
}

function findByPrefix<T extends Named>(entries: readonly T[], prefix: string): T[] {
  return entries.filter((entry) => entry.name.startsWith(prefix))
}

const listKeys = 'get --prefix --keys-only PREFIX'

/** The words of other tools, and of etcdctl's v2 API, with the commands that do their job. The first one that the group has is suggested. */
const synonyms = new Map(
  Object.entries({
    set: ['put'],
    mk: ['put'],
    create: ['put', 'add', 'grant'],
    ls: ['list', listKeys],
    list: [listKeys],
    keys: [listKeys],
    delete: ['del', 'remove', 'revoke'],
    remove: ['del', 'delete', 'revoke'],
    rm: ['del', 'remove', 'delete', 'revoke'],
  }),
)

/**
 * Finds an entry by exact name, or by unique prefix.
 * @param shownName the name for an error. It is hidden after a login, where it may be a password
 */
function findEntry<T extends Named>(parentName: string, entries: readonly T[], name: string, shownName: string): T {
  const exact = findExact(entries, name)
  if (exact !== undefined) return exact
  const names = entries.map((entry) => entry.name)
  const matches = findByPrefix(entries, name)
  // A synonym wins over a prefix, so that `set` does not run `set-aside`.
  const synonym = synonyms
    .get(name)
    ?.find((line) => names.includes(line) || (line === listKeys && names.includes('put')))
  if (synonym === undefined && matches.length === 1 && matches[0] !== undefined) return matches[0]
  const near = synonym ?? suggestName(name, names)
  const suggestions =
    synonym === undefined && matches.length > 1 ? matches.map((entry) => entry.name) : near === undefined ? [] : [near]
  const hint =
    suggestions.length === 0 ? '' : `\n\nDid you mean this?\n${suggestions.map((each) => `\t${each}\n`).join('')}`
  throw new Failure(
    ExitCode.Error,
    `unknown command "${near === undefined ? shownName : name}" for "${parentName}"${hint}\nRun '${parentName} --help' for usage.`,
  )
}

/** Returns help for the program, or for the group or command that `words` names. */
export function formatHelp(program: Program, words: readonly string[]): string {
  const resolved = findCommand(program, words)
  return resolved.kind === 'help' ? resolved.text : commandHelp(program, resolved.command)
}

const optionsHint = (program: Program) =>
  `Use "${program.name} options" for a list of global command-line options (applies to all commands).\n`

function commandUsage(program: Program, command: Command): string {
  const flags = describeFlags({ ...command.flags, ...helpFlag })
  return `Usage:\n  ${program.name} ${command.usage} [flags]\n\nFlags:\n${flags}`
}

/** The output of a command's `--help`. */
export function commandHelp(program: Program, command: Command): string {
  const parts = [`${command.description ?? command.summary}\n`, commandUsage(program, command)]
  if (command.examples !== undefined) parts.push(formatExamples(program, command.examples))
  return [...parts, optionsHint(program)].join('\n')
}

export function formatExamples(program: Program, examples: readonly string[]): string {
  return `Examples:\n${examples.map((each) => `  ${program.name} ${each}\n`).join('')}`
}

function groupHelp(program: Program, group: Group): string {
  const usage = `Usage:\n  ${program.name} ${group.name} [command]`
  const commands = `Available Commands:\n${formatEntries(group.commands)}`
  const more = `Use "${program.name} ${group.name} [command] --help" for more information about a command.`
  return `${group.summary}\n\n${usage}\n\n${commands}\n${more}\n${optionsHint(program)}`
}

function programHelp(program: Program): string {
  // Align all sections to the longest command name.
  const columns = Math.max(...program.sections.flatMap(({ entries }) => entries).map(({ name }) => name.length))
  const sections = program.sections.map(({ title, entries }) => `${title}\n${formatEntries(entries, columns)}`)
  const more = `Use "${program.name} [command] --help" for more information about a command.`
  const usage = `Usage:\n  ${program.name} [command]`
  return `${program.summary}\n\n${usage}\n\n${sections.join('\n')}\n${more}\n${optionsHint(program)}`
}

export function optionsHelp(): string {
  const variables =
    'Each can also be set by an environment variable: KEELSONCTL_ENDPOINTS or ETCDCTL_ENDPOINTS for --endpoints.\n' +
    'The flags for Kubernetes have no variables, and with any of these flags the ETCDCTL_ variables are ignored.'
  const options = `The following options can be passed to any command:\n\n${describeFlags(globalFlags)}\n${variables}\n`
  return `${options}\nExit codes:\n\n${describeExitCodes()}`
}

function formatEntries(
  entries: readonly (Command | Group)[],
  columns = Math.max(...entries.map(({ name }) => name.length)),
) {
  return entries.map(({ name, summary }) => `  ${name.padEnd(columns)}  ${summary}\n`).join('')
}
