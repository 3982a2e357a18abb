/**
 * Checks the JSON that one of our programs reads from another, which can be of a different release. An object keeps the fields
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

export const shape = {
  string: satisfying<string>('a string', (value) => typeof value === 'string'),
  hex: satisfying<string>('a string in hex', (value) => typeof value === 'string' && /^[\da-f]+$/.test(value)),
  boolean: satisfying<boolean>('true or false', (value) => typeof value === 'boolean'),
  number: satisfying<number>('a number', Number.isFinite),
  count: satisfying<number>('a whole number', (value) => Number.isSafeInteger(value) && Number(value) >= 0),
  oneOf<const T extends string>(choices: readonly T[]): Shape<T> {
    return satisfying(choices.join(' or '), (value) => choices.includes(value as T))
  },
  optional<T>(present: Shape<T>): Shape<T | undefined> {
    return (value, path) => (value === undefined ? undefined : present(value, path))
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
  object<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
    return (value, path) => {
      const object = anyObject(value, path)
      for (const [name, field] of Object.entries(fields)) field(object[name], path === '' ? name : `${path}.${name}`)
      return object as ObjectOf<F>
    }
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
