/**
 * Reads OTEL_* variables by the rules of OpenTelemetry's specification: an empty value counts as unset, enumerations and
 * booleans ignore case, and an invalid value is logged and then counts as unset.
 */
import { diag } from '@opentelemetry/api'

export interface VariableType<T> {
  readonly expected: string
  /** Returns undefined for an invalid value. */
  readonly parse: (text: string) => T | undefined
}

export function readVariable<T>(name: string, { expected, parse }: VariableType<T>): T | undefined {
  const text = process.env[name]?.trim()
  if (!text) return undefined
  const value = parse(text)
  // The value is not logged, because a URL may contain a password.
  if (value === undefined) diag.warn(`ignoring ${name}: expected ${expected}`)
  return value
}

export function oneOf<const T extends string>(...values: T[]): VariableType<T> {
  return { expected: values.join(' or '), parse: (text) => values.find((value) => value === text.toLowerCase()) }
}

export const trueOrFalse = oneOf('true', 'false')

export const positiveInteger: VariableType<number> = {
  expected: 'a positive integer',
  parse: (text) => (/^0*[1-9]\d*$/.test(text) ? Number(text) : undefined),
}

export const fraction: VariableType<number> = {
  expected: 'a number from 0 to 1',
  parse: (text) => (Number(text) >= 0 && Number(text) <= 1 ? Number(text) : undefined),
}
