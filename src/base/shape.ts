/**
 * Checks the JSON that one of our programs reads from another, which can be of a different release. An object may have fields
 * that its shape does not name, so a later release can add fields.
 */
import { errorMessage } from './error-message.ts'

/** Returns the value with its type. @throws TypeError that names `path` */
export type Shape<T> = (value: unknown, path: string) => T
export type ShapeOf<S> = S extends Shape<infer T> ? T : never

type Fields = Readonly<Record<string, Shape<unknown>>>
type OptionalKeys<F> = { [K in keyof F]: undefined extends ShapeOf<F[K]> ? K : never }[keyof F]
type ObjectOf<F> = { readonly [K in Exclude<keyof F, OptionalKeys<F>>]: ShapeOf<F[K]> } & {
  readonly [K in OptionalKeys<F>]?: ShapeOf<F[K]>
}

function satisfying<T>(expected: string, isValid: (value: unknown) => boolean): Shape<T> {
  return (value, path) => {
    if (isValid(value)) return value as T
    throw new TypeError(
      `${path || 'it'} must be ${expected}, but is ${JSON.stringify(value)?.slice(0, 80) ?? 'missing'}`,
    )
  }
}

const anyList = satisfying<unknown[]>('a list', Array.isArray)
const anyObject = satisfying<Record<string, unknown>>(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
)

const decimal = satisfying<string>('a decimal ID', (value) => typeof value === 'string' && /^\d{1,20}$/.test(value))

/** Returns the named fields that are present. */
function readFields(fields: Fields, object: Record<string, unknown>, path: string): Record<string, unknown> {
  const read: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(fields)) {
    const value = field(object[name], path === '' ? name : `${path}.${name}`)
    if (value !== undefined) read[name] = value
  }
  return read
}

export const shape = {
  string: satisfying<string>('a string', (value) => typeof value === 'string'),
  hex: satisfying<string>('a string in hex', (value) => typeof value === 'string' && /^[\da-f]+$/.test(value)),
  boolean: satisfying<boolean>('true or false', (value) => typeof value === 'boolean'),
  number: satisfying<number>('a number', Number.isFinite),
  count: satisfying<number>('a whole number', (value) => Number.isSafeInteger(value) && Number(value) >= 0),
  integerFrom(min: number): Shape<number> {
    return satisfying(`an integer of at least ${min}`, (value) => Number.isSafeInteger(value) && Number(value) >= min)
  },
  /** A 64-bit ID, which JSON holds as a string. */
  decimalId: (value: unknown, path: string): bigint => BigInt(decimal(value, path)),
  oneOf<const T extends string>(choices: readonly T[]): Shape<T> {
    return satisfying(choices.join(' or '), (value) => choices.includes(value as T))
  },
  optional<T>(present: Shape<T>): Shape<T | undefined> {
    return (value, path) => (value === undefined ? undefined : present(value, path))
  },
  nullable<T>(present: Shape<T>): Shape<T | null> {
    return (value, path) => (value === null ? null : present(value, path))
  },
  list<T>(item: Shape<T>): Shape<readonly T[]> {
    return (value, path) => anyList(value, path).map((each, index) => item(each, `${path}[${index}]`))
  },
  dictionary<T>(item: Shape<T>): Shape<Readonly<Record<string, T>>> {
    return (value, path) =>
      Object.fromEntries(
        Object.entries(anyObject(value, path)).map(([name, each]) => [name, item(each, `${path}.${name}`)]),
      )
  },
  /** Keeps the fields that `fields` does not name. */
  object<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
    return (value, path) => {
      const object = anyObject(value, path)
      return { ...object, ...readFields(fields, object, path) } as ObjectOf<F>
    }
  },
  /** Drops the fields that `fields` does not name, for a value that is compared or passed on. */
  pick<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
    return (value, path) => readFields(fields, anyObject(value, path), path) as ObjectOf<F>
  },
}

/**
 * @param subject names the text in an error
 * @param remedy what the user can do about an invalid text
 */
export function parseShaped<T>(text: string, expected: Shape<T>, subject: string, remedy: string): T {
  try {
    return expected(JSON.parse(text), '')
  } catch (cause) {
    throw new Error(`invalid ${subject}: ${errorMessage(cause)}. ${remedy}`, { cause })
  }
}
