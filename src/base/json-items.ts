/**
 * Measures what parsing a JSON text would allocate. A limit on bytes does not bound that well enough: `{},` has three bytes,
 * and takes about 150 once it has become a message.
 */

const quote = 0x22
const comma = 0x2c
const backslash = 0x5c
const openBrace = 0x7b
const openBracket = 0x5b

/**
 * Counts the objects, the lists, the strings that follow a comma, and the numbers with a fraction or an exponent. A string after
 * a comma is a further field's name or a further element of a list. Other values allocate little, or belong to a counted item.
 *
 * `{"key":"YQ"}` has one item, and `{"a":[1,2],"b":0.5}` has four. The text need not be valid.
 */
export function countJsonItems(text: string): number {
  let items = 0
  let previous = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code <= 0x20) continue
    if (code === quote) {
      if (previous === comma) items++
      at = findClosingQuote(text, at)
    } else if (code === openBrace || code === openBracket) items++
    else if (isDigit(previous) && startsFractionOrExponent(code)) items++
    previous = code
  }
  return items
}

/** Returns the offset of the quote that closes the string at `opening`, or the text's length if there is none. */
export function findClosingQuote(text: string, opening: number): number {
  for (let end = text.indexOf('"', opening + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let backslashes = 0
    while (text.charCodeAt(end - backslashes - 1) === backslash) backslashes++
    if (backslashes % 2 === 0) return end
  }
  return text.length
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39
}

/** True for `.`, `E` and `e`. */
function startsFractionOrExponent(code: number): boolean {
  return code === 0x2e || code === 0x45 || code === 0x65
}
