/**
 * Checks that command-line arguments and environment variables are valid UTF-8. Node replaces invalid bytes with
 * U+FFFD, which would silently change a name or password given in Latin-1.
 */

import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { redactArguments } from '../../base/redact.ts'

const replacement = '\ufffd'

export interface ProcessArguments {
  /** The arguments as Node decoded them. */
  readonly words: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  /** Only variables whose names have one of these prefixes are checked. */
  readonly prefixes: readonly string[]
}

/**
 * Returns an error message for the first argument or variable that is not UTF-8, or undefined if all are valid.
 * @param readRaw reads the raw bytes of `cmdline` or `environ` from /proc/self, or returns undefined if the system has
 * no such file
 */
export function checkArgumentEncoding(
  { words, environment, prefixes }: ProcessArguments,
  readRaw: (name: 'cmdline' | 'environ') => Buffer | undefined = readProcSelf,
): string | undefined {
  const advice = 'is not UTF-8: the terminal or script probably uses another encoding, such as Latin-1'
  if (words.some((word) => word.includes(replacement))) {
    const raw = splitAtNul(readRaw('cmdline'))?.slice(-words.length)
    const broken = words.findIndex((word, i) => isMisdecoded(word, raw?.[i]))
    if (broken >= 0) return `argument ${broken + 1}, ${JSON.stringify(redactArguments(words)[broken])}, ${advice}`
  }
  const suspects = Object.keys(environment).filter(
    (name) => environment[name]?.includes(replacement) && prefixes.some((prefix) => name.startsWith(prefix)),
  )
  if (suspects.length === 0) return undefined
  const raw = splitAtNul(readRaw('environ'))
  const broken = suspects.find((name) => {
    const row = raw?.find((bytes) => bytes.subarray(0, name.length + 1).equals(Buffer.from(`${name}=`)))
    return isMisdecoded(replacement, row)
  })
  return broken === undefined ? undefined : `the value of ${broken} ${advice}`
}

/** U+FFFD may be intentional. Without the raw bytes, assume that it is a decoding error, which is far more common. */
function isMisdecoded(word: string, raw: Buffer | undefined): boolean {
  return raw === undefined ? word.includes(replacement) : !isUtf8(raw)
}

/** Splits NUL-terminated strings. */
function splitAtNul(bytes: Buffer | undefined): Buffer[] | undefined {
  return bytes
    ?.toString('latin1')
    .split('\0')
    .slice(0, -1)
    .map((word) => Buffer.from(word, 'latin1'))
}

function readProcSelf(name: string): Buffer | undefined {
  if (process.platform !== 'linux') return undefined
  return readFileSync(`/proc/self/${name}`)
}
