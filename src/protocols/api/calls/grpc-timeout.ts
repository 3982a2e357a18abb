/** Parses the `grpc-timeout` header: up to eight digits and a unit. The error messages match grpc-go's. */

const unitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 }

const zeroCode = '0'.charCodeAt(0)

export type ParsedTimeout = { readonly ms: number } | { readonly error: string }

export function parseTimeout(text: string): ParsedTimeout {
  if (text.length < 2) return { error: `transport: timeout string is too short: ${JSON.stringify(text)}` }
  if (text.length > 9) return { error: `transport: timeout string is too long: ${JSON.stringify(text)}` }
  const unitMs = unitsMs[text.slice(-1)]
  if (unitMs === undefined) return { error: `transport: timeout unit is not recognized: ${JSON.stringify(text)}` }
  // Go clients send another value with every request, so this runs for each and creates no string.
  let count = 0
  for (let i = 0; i < text.length - 1; i++) {
    const digit = text.charCodeAt(i) - zeroCode
    if (digit < 0 || digit > 9) {
      return { error: `strconv.ParseUint: parsing ${JSON.stringify(text.slice(0, -1))}: invalid syntax` }
    }
    count = count * 10 + digit
  }
  return { ms: count * unitMs }
}
