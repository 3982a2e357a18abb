/** Formats JSON token by token, which preserves large numbers, field order and duplicate fields. */
import { JsonParser } from '../../../../operations/key-files/json-parser.ts'
import { PositionError } from '../../../../operations/key-files/syntax.ts'

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g
/** Deeper levels get no extra indentation, because the output would grow quadratically with depth. */
const depthMax = 32

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Returns the syntax error with its line and column, or undefined if the text is valid JSON. */
export function findJsonError(text: string): string | undefined {
  if (isJson(text)) return undefined
  try {
    new JsonParser(text).parseDocument()
    return undefined
  } catch (error) {
    if (error instanceof PositionError) return error.describe(text)
    throw error
  }
}

/** Whether the text is a JSON object or array. */
export function isJsonDocument(text: string): boolean {
  return /^\s*[{[]/.test(text) && isJson(text)
}

/** Removes the whitespace between tokens. @param text valid JSON */
export function compactJson(text: string): string {
  return text.replace(token, (word) => (word.startsWith('"') ? word : word.replace(/\s/g, '')))
}

/** @param text valid JSON */
export function prettyJson(text: string): string {
  let depth = 0
  const newLine = (step: number) => {
    depth += step
    return `\n${'  '.repeat(Math.min(depth, depthMax))}`
  }
  return text.replace(token, (word) => {
    if (word === '{' || word === '[') return word + newLine(1)
    if (word === '}' || word === ']') return newLine(-1) + word
    if (word === ',') return word + newLine(0)
    if (word === ':') return ': '
    return word.startsWith('"') ? word : word.replace(/\s/g, '')
  })
}
