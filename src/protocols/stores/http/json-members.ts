import { errorMessage } from '../../../base/error-message.ts'
import { HttpError, quoteValue } from './http-error.ts'

/**
 * Parses a JSON object into its names and values. If a name occurs twice, the last value wins. A string value is
 * decoded. Any other value is kept as its source text, because `JSON.parse` would change large numbers.
 * @throws `HttpError` if the text is not a JSON object
 */
export function parseJsonMembers(text: string): Map<string, string> {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw new HttpError(400, `the body must be a JSON object of pairs, {"KEY": "VALUE"}: ${errorMessage(error)}`)
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new HttpError(
      400,
      `the body must be a JSON object of pairs, {"KEY": "VALUE"}, not ${quoteValue(text.trim())}`,
    )
  }
  const members = new Map<string, string>()
  for (const { name, value } of scanMembers(text)) {
    if (/\p{Surrogate}/u.test(name + value)) {
      throw new HttpError(
        400,
        `the pair ${quoteValue(name)} contains a lone surrogate (\\uD800 to \\uDFFF), which is not valid Unicode`,
      )
    }
    members.set(name, value)
  }
  return members
}

/** `text` must be a valid JSON object. */
function* scanMembers(text: string): Generator<{ name: string; value: string }> {
  let at = text.indexOf('{') + 1
  for (;;) {
    const from = text.indexOf('"', at)
    if (from < 0) return
    const nameEnd = endOfString(text, from)
    const valueFrom = text.indexOf(':', nameEnd) + 1
    const valueEnd = endOfValue(text, valueFrom)
    const value = text.slice(valueFrom, valueEnd).trim()
    yield {
      name: JSON.parse(text.slice(from, nameEnd)) as string,
      value: value.startsWith('"') ? (JSON.parse(value) as string) : value,
    }
    at = valueEnd + 1
  }
}

/** Returns the offset after the closing quote of the string that starts at `from`. */
function endOfString(text: string, from: number): number {
  let at = from + 1
  while (text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at + 1
}

/** Returns the offset of the comma or brace that terminates the value. */
function endOfValue(text: string, from: number): number {
  let depth = 0
  for (let at = from; ;) {
    const character = text[at]
    if (character === '"') {
      at = endOfString(text, at)
      continue
    }
    if (depth === 0 && (character === ',' || character === '}')) return at
    if (character === '{' || character === '[') depth++
    else if (character === '}' || character === ']') depth--
    at++
  }
}
