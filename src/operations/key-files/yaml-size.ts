/** Bounds a YAML text before it is parsed. This file does not load the YAML library, which a member's start avoids. */
import { maxDepth, tooDeep, tooManyValues } from './syntax.ts'

/** Room for the punctuation, white space and comments around a value. */
const tokensPerValueMax = 20

/**
 * Counts values without building them, because the library's tree takes over a kilobyte for each.
 * @param tokens the text, as the library's lexer splits it
 * @throws PositionError
 */
export function checkYamlSize(text: string, tokens: Iterable<string>, valuesMax: number, advice?: string): void {
  const brackets: string[] = []
  let [at, tokenCount, values] = [0, 0, 0]
  for (const token of tokens) {
    if (token === '[' || token === '{') brackets.push(token)
    else if (token === ']' || token === '}') brackets.pop()
    else if (token === ':' || token === '-' || token === '---' || (token === ',' && brackets.at(-1) === '[')) values++
    if (brackets.length > maxDepth) throw tooDeep(at)
    if (values > valuesMax || ++tokenCount > tokensPerValueMax * valuesMax) throw tooManyValues(at, valuesMax, advice)
    // The lexer also yields control characters that are not in the text.
    if (text.startsWith(token, at)) at += token.length
  }
}
