/** Renders `keelson --help` from the tables of flags and exit codes. */
import { exitCodeHelp } from '../../rules/exit-codes.ts'
import { aliases, aliasesOf, controlFlags, type Flag, flagNames, flags, type Section } from './flags.ts'

/** The title of each section, in display order. */
export const sections: { readonly [section in Section]: string } = {
  Member: 'Member',
  Clustering: 'Clustering',
  Security: 'TLS and HTTP access',
  Auth: 'Authentication',
  Logging: 'Logging',
  Maintenance: 'Maintenance',
  Profiling: 'JSON gateway, metrics and tracing',
  Keelson: 'Keelson extensions',
}

/** A flag's help text, followed by its aliases. */
export function describeFlag(name: string, flag: Flag<unknown>): string {
  const also = aliasesOf(name).map(
    (alias) => `--${alias}${aliases[alias].also === undefined ? '' : ' (which also sets the advertised URLs)'}`,
  )
  return also.length === 0 ? flag.doc : `${flag.doc} Alias: ${also.join(', ')}.`
}

export function helpText(): string {
  const lines = [
    'Usage: keelson [flags]',
    '',
    "Runs one member. Keelson accepts all of etcd's flags. You can also set a flag with an ETCD_<NAME> or",
    'KEELSON_<NAME> environment variable (ETCD_DATA_DIR for --data-dir), or set all flags in a file (--config-file).',
    '',
    'Other commands, each with its own --help:',
    '  keelson gateway start, keelson grpc-proxy start   Run a proxy.',
    '  keelson vault, meta, mini, rbkv                   Start a member with the flags of VaultDB, metaStore, Mini-etcd or rbkv.',
  ]
  for (const [name, { kind, doc: text }] of Object.entries(controlFlags)) {
    if (!name.startsWith('test.'))
      lines.push('', `  --${name}${kind.typeName === 'bool' ? '' : ` ${kind.typeName}`}`, `      ${text}`)
  }
  for (const [section, title] of Object.entries(sections)) {
    lines.push('', `${title}:`)
    for (const name of flagNames) {
      const flag = flags[name] as Flag<unknown>
      if (flag.section !== section || flag.ignored) continue
      const value = flag.kind.show(flag.default)
      lines.push(`  --${name}${value === '' ? '' : ` '${value}'`}`, `      ${describeFlag(name, flag)}`)
    }
  }
  const ignored = flagNames.filter((name) => flags[name].ignored)
  lines.push('', 'Accepted for compatibility with etcd, but ignored:')
  lines.push(...wrap(ignored.map((name) => `--${name}`)))
  lines.push('', 'Exit codes:')
  for (const [code, { meaning, remedy }] of Object.entries(exitCodeHelp)) {
    lines.push(`  ${code.padEnd(4)}${meaning}`)
    if (remedy !== undefined) lines.push(`      ${remedy}`)
  }
  return `${lines.join('\n')}\n`
}

function wrap(words: readonly string[]): string[] {
  const lines: string[] = []
  for (const word of words) {
    const last = lines.at(-1)
    if (last !== undefined && last.length + word.length < 100) lines[lines.length - 1] = `${last} ${word}`
    else lines.push(`  ${word}`)
  }
  return lines
}
