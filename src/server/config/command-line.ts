/**
 * Turns the command line, environment and config file into a member's configuration, or a reason to exit.
 *
 * As in etcd, a setting may come from a flag or a variable but not both, and a config file overrides all flags and
 * variables. The function is pure: the caller writes the output and exits.
 */

import convict from 'convict'
import { formatHostPort, isWildcardHost, localhost } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { redactText } from '../../base/redact.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { buildConfig, type Config } from './config.ts'
import { ConfigError, invalidConfigError } from './config-error.ts'
import { type ConfigFile, readConfigFile } from './config-file.ts'
import { type Environment, type GivenSetting, listVariables, readEnvironment } from './environment.ts'
import type { FlagKind } from './flag-kinds.ts'
import { aliases, aliasesOf, type FlagName, flags, isAlias, isFlagName, type Values } from './flags.ts'
import { findFlagKind, scanFlags } from './go-flags.ts'
import { helpText } from './help.ts'
import { droppedSettingsWarning, listDroppedSettings, rejectLostCertificateAuth } from './ignored-settings.ts'
import { parseInitialCluster } from './initial-cluster.ts'
import { joinGates } from './old-names.ts'
import { strayWordError } from './stray-word.ts'
import { parseUrls, type Url } from './urls.ts'
import { versionText } from './version.ts'

export type CommandLine =
  | {
      readonly kind: 'run'
      readonly config: Config
      /** Lines to log once the logger exists. */
      readonly log: readonly DeferredLogLine[]
    }
  | {
      readonly kind: 'exit'
      readonly code: number
      readonly stdout: string
      readonly stderr: string
      /** Lines to write to stderr as JSON. */
      readonly log: readonly DeferredLogLine[]
    }

/** Further variables and defaults, which the container image has. Both steps may throw `ConfigError`. */
export type Conventions = (
  env: Environment,
  readFile: (path: string) => string,
  log: DeferredLogLine[],
  givenFlags: ReadonlyMap<string, string>,
) => {
  /** Replaces the process's environment. */
  readonly env: Environment
  readonly defaultConfigFile?: string | undefined
  /** Changes the user's settings before they are validated, and returns the values that have no flag. */
  readonly complete?: (
    settings: Settings,
    configFile: string | undefined,
  ) => Pick<Config, 'initialRootPassword' | 'usesBitnamiAddress'>
}

/**
 * @param argv the arguments, without the program name
 * @param readFile returns a file's contents. Any error that it throws is shown to the user.
 */
export function parseCommandLine(
  argv: readonly string[],
  env: Environment,
  readFile: (path: string) => string,
  conventions: Conventions = () => ({ env }),
): CommandLine {
  const log: DeferredLogLine[] = []
  try {
    return parse(argv, env, readFile, conventions, log)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    if (error.line !== undefined) {
      return { kind: 'exit', code: error.code, stdout: '', stderr: '', log: [...log, error.line] }
    }
    const stderr = `${redactText(error.message)}\nRun keelson --help for all flags.\n`
    return { kind: 'exit', code: error.code, stdout: '', stderr, log }
  }
}

function parse(
  argv: readonly string[],
  processEnv: Environment,
  readFile: (path: string) => string,
  conventions: Conventions,
  log: DeferredLogLine[],
): CommandLine {
  const scanned = scanFlags(argv)
  log.push(...scanned.log)
  if (scanned.help) return { kind: 'exit', code: 0, stdout: helpText(), stderr: '', log: [] }
  if (scanned.rest.length > 0) throw strayWordError(argv, argv.length - scanned.rest.length)
  if (scanned.given.get('version') !== undefined && scanned.given.get('version') !== 'false') {
    return { kind: 'exit', code: 0, stdout: versionText(), stderr: '', log: [] }
  }
  const { env, defaultConfigFile, complete } = conventions(processEnv, readFile, log, scanned.given)
  const path =
    scanned.given.get('config-file') || env['ETCD_CONFIG_FILE'] || env['KEELSON_CONFIG_FILE'] || defaultConfigFile
  const file = path ? loadFile(path, readFile, log) : undefined
  const settings = file ? fromFile(file, log) : fromFlags(scanned.given, env, log)
  const additions = complete?.(settings, path)
  // The conventions may have applied a variable after all.
  const isUnused = ({ name, sourceName }: GivenSetting): boolean =>
    !isFlagName(name) || settings.sourceName(name) !== sourceName
  const dropped = file ? listDroppedSettings(scanned.given, env).filter(isUnused) : []
  if (file && dropped.length > 0) log.push(droppedSettingsWarning(file.path, dropped))
  const ignored = file ? [...file.misplaced, ...dropped] : listUnknownVariables(env)
  rejectLostCertificateAuth(settings.values(), ignored, file?.path)
  const built = buildConfig(settings.values(), (name) => settings.sourceName(name))
  log.push(...built.log)
  return { kind: 'run', config: { ...built.config, ...additions }, log }
}

/** Stores the settings over their defaults, and remembers the flag, variable or file key that set each one. */
export class Settings {
  readonly #config = convict(schema(), { args: [], env: {} })
  readonly #sourceNames = new Map<FlagName, string>()

  set(name: FlagName, value: unknown, sourceName: string): void {
    this.#config.set(name, value)
    this.#sourceNames.set(name, sourceName)
  }

  /** Parses and sets `text`, unless the user has set the flag. */
  setDefault(name: FlagName, text: string, sourceName: string): void {
    if (!this.#sourceNames.has(name)) this.set(name, parseText(name, text), sourceName)
  }

  sourceName(name: FlagName): string | undefined {
    return this.#sourceNames.get(name)
  }

  values(): Values {
    this.#config.validate({ allowed: 'strict' })
    // The schema and the `Values` type are derived from the same table.
    return this.#config.getProperties() as unknown as Values
  }
}

/**
 * Converts the flag table to a convict schema. convict is not used to parse flags or variables, because it turns
 * `--name 1e3` into "1000", treats any word as `true`, and ignores unknown flags.
 */
function schema() {
  return Object.fromEntries(
    Object.entries(flags).map(([name, flag]) => [
      name,
      { doc: flag.doc, default: flag.default as unknown, format: sameTypeValidator(name, flag.default) },
    ]),
  )
}

function sameTypeValidator(name: string, pattern: unknown): (value: unknown) => void {
  return (value) => {
    if (typeof value !== typeof pattern || Array.isArray(value) !== Array.isArray(pattern)) {
      throw new Error(`${name}: expected the same type as the default, got ${String(value)}`)
    }
  }
}

function listUnknownVariables(env: Environment): GivenSetting[] {
  return listVariables(env).filter(({ name }) => findFlagKind(name) === undefined)
}

function loadFile(path: string, readFile: (path: string) => string, log: DeferredLogLine[]): ConfigFile {
  let content: string
  try {
    content = readFile(path)
  } catch (cause) {
    const missing = cause instanceof Error && 'code' in cause && cause.code === 'ENOENT'
    const reason = missing ? 'no such file or directory' : errorMessage(cause)
    throw invalidConfigError(`open ${path}: ${reason}`, { cause })
  }
  const file = readConfigFile(path, content)
  log.push({
    level: 'info',
    msg: 'loaded server configuration, other configuration command line flags and environment variables will be ignored if provided',
    fields: { path },
  })
  log.push(...file.log)
  return file
}

function fromFile(file: ConfigFile, log: DeferredLogLine[]): Settings {
  const settings = new Settings()
  for (const [name, value] of file.values) settings.set(name, value, flags[name].file ?? name)
  for (const [name, text] of file.aliases) {
    const target = aliases[name].for
    if (file.values.has(target))
      throw invalidConfigError(`${file.path} has both ${target} and ${name}: give one of them`)
    setAlias(settings, { name, text, sourceName: name }, log)
  }
  return settings
}

function fromFlags(given: ReadonlyMap<string, string>, env: Environment, log: DeferredLogLine[]): Settings {
  const onCommandLine = new Set([...given.keys()].flatMap((name) => [name, ...equivalentNames(name)]))
  const { variables, gates, log: variableLog } = readEnvironment(env, onCommandLine)
  log.push(...variableLog)
  const sources = [...[...given].map(([name, text]) => ({ name, text, sourceName: `--${name}` })), ...variables]
  const settings = new Settings()
  for (const source of sources) setFlag(settings, source, sources)
  if (gates.length > 0) {
    const given = sources.find(({ name }) => name === 'feature-gates')
    settings.set('feature-gates', joinGates(gates, given?.text), given?.sourceName ?? 'feature-gates')
  }
  for (const source of sources) setAlias(settings, source, log)
  return settings
}

/** Returns the other names for the same setting: an alias's flag, or a flag's aliases. */
function equivalentNames(name: string): string[] {
  return isAlias(name) ? [aliases[name].for] : aliasesOf(name)
}

function setFlag(settings: Settings, { name, text, sourceName }: GivenSetting, all: readonly GivenSetting[]): void {
  if (!isFlagName(name)) return
  const conflicting = all.find((other) => equivalentNames(name).includes(other.name) && other.text !== text)
  if (conflicting !== undefined) {
    throw invalidConfigError(
      `${sourceName}=${text} and ${conflicting.sourceName}=${conflicting.text} disagree: give one of them`,
    )
  }
  settings.set(name, parseText(name, text), sourceName)
}

/** Sets the flag that an alias stands for. A listen alias also sets the advertised URLs, unless they were given. */
function setAlias(settings: Settings, { name, text, sourceName }: GivenSetting, log: DeferredLogLine[]): void {
  if (!isAlias(name)) return
  const { for: target, also } = aliases[name]
  settings.set(target, parseText(target, text), sourceName)
  if (also === undefined || settings.sourceName(also) !== undefined) return
  const listening = parseUrls(text, 'listen')
  const isWildcard = (url: Url): boolean => url.path === '' && isWildcardHost(url.host)
  // A wildcard cannot be advertised. This member's entry in --initial-cluster has the address that its peers use.
  const ownUrls = ownPeerUrls(settings.values())
  const host = ownUrls.find((url) => url.path === '')?.host
  const usesOwnUrls = also === 'initial-advertise-peer-urls' && ownUrls.length > 0 && listening.some(isWildcard)
  const texts = listening.map((url) =>
    isWildcard(url) ? `${url.scheme}://${formatHostPort({ host: host ?? localhost, port: url.port })}` : url.text,
  )
  const urls = usesOwnUrls ? ownUrls : parseUrls(texts.join(','))
  settings.set(also, urls, sourceName)
  if (host === undefined && listening.some(isWildcard)) {
    const msg = `${sourceName} listens on every address; advertising localhost because --${also} is not set`
    log.push({ level: 'warn', msg, fields: { [also]: urls.map((url) => url.text) } })
  }
}

/**
 * This member's URLs in `--initial-cluster`. Empty if its entry is missing or malformed: `checkInitialCluster` reports
 * that error later.
 */
function ownPeerUrls(values: Values): readonly Url[] {
  const own = parseInitialCluster(values['initial-cluster']).find(({ name }) => name === values.name)
  try {
    return parseUrls(own?.peerUrls.join(',') ?? '')
  } catch {
    return []
  }
}

function parseText(name: FlagName, text: string): unknown {
  return (flags[name].kind as FlagKind<unknown>).parse(text)
}
