/** Bounds a YAML text before it is parsed. This file does not load the YAML library, which a member's start avoids. */
import { maxDepth, PositionError, tooDeep, tooManyValues } from './syntax.ts'

/** Room for the punctuation, white space and comments around a value. */
const tokensPerValueMax = 20
/** The lexer yields this before a plain or block scalar, which may also begin with a quote. */
const unquotedMarker = '\x1f'
/** Matches each backslash with its escape sequence (YAML 1.2, section 5.7), or alone if the sequence is invalid. */
const escapeSequence =
  /\\(?:[0abefnrtvNLP_ "/\\\t\r\n]|(?:x|u\p{AHex}{2}|U00(?:0\p{AHex}|10)\p{AHex}{2})\p{AHex}{2})?/gu

/**
 * Counts values without building them, because the library's tree takes over a kilobyte for each.
 * @param tokens the text, as the library's lexer splits it
 * @throws PositionError
 */
export function checkYamlSize(text: string, tokens: Iterable<string>, valuesMax: number, advice?: string): void {
  const brackets: string[] = []
  let at = 0
  let tokenCount = 0
  let values = 0
  let previous = ''
  for (const token of tokens) {
    if (token.startsWith('"') && previous !== unquotedMarker) rejectInvalidEscape(token, at)
    previous = token
    if (token === '[' || token === '{') brackets.push(token)
    else if (token === ']' || token === '}') brackets.pop()
    else if (token === ':' || token === '-' || token === '---' || (token === ',' && brackets.at(-1) === '[')) values++
    if (brackets.length > maxDepth) throw tooDeep(at)
    if (values > valuesMax || ++tokenCount > tokensPerValueMax * valuesMax) throw tooManyValues(at, valuesMax, advice)
    // The lexer also yields control characters that are not in the text.
    if (text.startsWith(token, at)) at += token.length
  }
}

/** The library builds an error for every invalid sequence, and one string can hold millions. */
function rejectInvalidEscape(quoted: string, offset: number): void {
  if (!quoted.includes('\\')) return
  for (const { 0: sequence, index } of quoted.matchAll(escapeSequence))
    if (sequence.length === 1)
      throw new PositionError(offset + index, 'invalid escape sequence: double the backslash, or use single quotes.')
}
