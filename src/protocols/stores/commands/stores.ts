/**
 * `keelson vault`, `meta`, `mini` and `rbkv` start a member with another store's command line. The arguments are
 * translated to Keelson's flags, and the result is logged.
 */
import { redactArgument, redactText } from '../../../base/redact.ts'
import type { DeferredLogLine } from '../../../platform/telemetry/log.ts'
import { meta } from './meta.ts'
import { mini } from './mini.ts'
import { rbkv } from './rbkv.ts'
import { formatStoreHelp, parseStoreFlags, type StoreCommand, StoreUsageError } from './store-command.ts'
import { vault } from './vault.ts'

const commands = { vault, meta, mini, rbkv } as const

type StoreName = keyof typeof commands

export type TranslatedCommand =
  | { readonly argv: readonly string[]; readonly line: DeferredLogLine }
  | { readonly code: number; readonly text: string }

/** @param words the arguments after the command name; those after `--` are Keelson's own flags */
export async function translate(name: StoreName, words: readonly string[]): Promise<TranslatedCommand> {
  const command = commands[name] as unknown as StoreCommand
  const dashes = words.indexOf('--')
  const [storeArgs, keelsonArgs] = dashes < 0 ? [words, []] : [words.slice(0, dashes), words.slice(dashes + 1)]
  if (storeArgs.some((word) => /^--?h(?:elp)?$/.test(word))) return { code: 0, text: formatStoreHelp(name, command) }
  try {
    const given = parseStoreFlags(storeArgs, command.flags)
    const [stray] = given.args
    if (command.argument === '' && stray !== undefined) {
      throw new StoreUsageError(`unexpected argument ${JSON.stringify(redactArgument(stray))}`)
    }
    const settings = await command.translate(given)
    const translated = Object.entries(settings).map(([flag, value]) => `--${flag}=${value}`)
    const overridden = keelsonArgs.map((word) => /^--?([^=]+)/.exec(word)?.[1])
    const argv = [...translated.filter((_, i) => !overridden.includes(Object.keys(settings)[i])), ...keelsonArgs]
    const msg = `translated the command line of ${command.store} to keelson flags`
    return { argv, line: { level: 'info', msg, fields: { flags: translated.join(' ') } } }
  } catch (error) {
    if (!(error instanceof StoreUsageError)) throw error
    return {
      code: 2,
      text: `keelson ${name}: ${redactText(error.message)}\nRun keelson ${name} -help for its flags.\n`,
    }
  }
}
