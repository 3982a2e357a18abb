/**
 * Hides secrets wherever a setting is logged, served or quoted in an error.
 *
 * Quote a setting through `redactSetting` or `redactValue`, which know where the value ends, and so handle any character in a
 * password. `redactText` is the second line of defense, for the values that libraries and the system put into their errors.
 */

import { errorMessage } from './error-message.ts'

export const redacted = '[redacted]'

/** A private key that was given in place of its file's name. */
const pemKey = /-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[\w\s+/=:,]|\\+[nr]|-(?!-))*(?:-----END [A-Z ]*-----)?/g
const ageKey = /AGE-SECRET-KEY-[\w-]+/g

/** Builds the function that hides the login and the query of each URL. `character` matches one character of a URL. */
function createRedactor(character: string): (text: string) => string {
  const rest = new RegExp(`(?<!unixs?)://((?:(?!://)${character})+)`, 'gis')
  return (text) =>
    text
      .replace(pemKey, redacted)
      .replace(ageKey, redacted)
      .replace(rest, (_, url: string) => `://${hideLogin(url).replace(/\?[^?=]*=.*/s, `?${redacted}`)}`)
}

/** A password may contain `/` and `@`, so the login ends at the last `@`. In `bucket/a@b`, the `@` belongs to the path. */
function hideLogin(url: string): string {
  const at = url.lastIndexOf('@')
  return at < 0 || /^[^:@/]*\//.test(url) ? url : redacted + url.slice(at)
}

const redactUrlsInValue = createRedactor('.')
/** In a message, a URL ends at white space or at a quote. Escapes stay whole, so that a line of JSON stays valid. */
const redactUrlsInText = createRedactor(String.raw`(?:[^\s"\\]|\\[^nrt"]|\\"(?=[^\s"]*@))`)

/** Hides private keys, and the logins and queries of URLs, in a message or a log line. */
export function redactText(text: string): string {
  return text.includes('://') || text.includes(' KEY-') || text.includes('-KEY-') ? redactUrlsInText(text) : text
}

/** Like `redactText`, for one whole value, which may also be a list, or an address without a scheme. */
export function redactValue(value: string): string {
  const [first = ''] = value.split('://', 1)
  const hasBareLogin = /^(?!unixs?:)[^/@]*:.*@/is.test(first)
  return redactUrlsInValue(hasBareLogin ? redacted + value.slice(first.lastIndexOf('@')) : value)
}

/**
 * Returns the text to show for a setting's value. In a user given as `NAME:PASSWORD`, only the password is hidden.
 * @param name a flag, an environment variable or a key of the config file
 */
export function redactSetting(name: string, value: string): string {
  if (value !== '' && /pas+w|discovery.token/i.test(name)) return redacted
  return isUserSetting(name) ? value.replace(/:.*/s, `:${redacted}`) : redactValue(value)
}

function isUserSetting(name: string): boolean {
  return /(?:^|[-_.])user(?:name)?$/i.test(name)
}

/**
 * Returns the text to show for one word of a command line, or for a mistyped name that contains its value.
 * @param previous the word before it, which may be its flag
 */
export function redactArgument(word: string, previous = ''): string {
  const shown = /^-+[\w-]+=?$/.test(previous) ? redactSetting(previous.replace('=', ''), word) : word
  const [, name, separator, value = ''] = /^([\w.-]+)([=\s]|:(?!\/\/))(.*)$/s.exec(shown) ?? []
  if (name === undefined || shown !== word) return redactValue(shown)
  const hidden = redactSetting(name, value)
  return separator === ':' && hidden === value ? redactValue(word) : `${name}${separator}${hidden}`
}

export function redactArguments(words: readonly string[]): string[] {
  return words.map((word, i) => redactArgument(word, words[i - 1]))
}

/** Returns the text to show for an unexpected word. After a login, the word is probably a password, or the rest of one. */
export function redactStrayWord(words: readonly string[], index: number): string {
  const isLogin = (word: string): boolean => {
    const [name = ''] = /^-[\w-]+/.exec(word) ?? []
    return /pas+w/i.test(name) || isUserSetting(name)
  }
  const flag = words.slice(0, index).findLast((word) => word.startsWith('-'))
  return flag !== undefined && isLogin(flag) ? redacted : redactArgument(words[index] ?? '')
}

/** Replaces the library's messages that quote the offending text in mid-sentence, by error code. */
const yamlMessages = new Map<unknown, string>([
  ['TAG_RESOLVE_FAILED', 'Invalid tag. Quote a value that begins with !'],
  ['BAD_DQ_ESCAPE', 'Invalid escape sequence. Use single quotes around a value with a backslash'],
])

/**
 * The message of a YAML parser that runs with `prettyErrors: false`. The library usually quotes the offending text after a colon,
 * and that text may be a password that begins with `*` or `|`.
 */
export function redactYamlError(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return yamlMessages.get(code) ?? errorMessage(error).replace(/(?<=\S): .*/s, '')
}
