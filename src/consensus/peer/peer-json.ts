import { countJsonItems } from '../../base/json-items.ts'

/** Far more than any member sends, and few enough for the smallest recommended heap. */
const itemsMax = 500_000

/**
 * Parses a JSON message from the peer port.
 * @throws Error if the text is not JSON, or has too many items
 */
export function parsePeerJson(text: string): unknown {
  const items = countJsonItems(text)
  if (items > itemsMax) throw new RangeError(`the JSON has ${items} items (limit ${itemsMax})`)
  return JSON.parse(text)
}
