/**
 * Validates arguments before anything is sent. The protobuf encoders trust their input, so a misspelled option or a
 * value of the wrong type would otherwise become a valid request that the caller did not write.
 */

/** Describes the values that an argument accepts. */
export interface Rule {
  /** Completes the sentence "… must be". */
  readonly expected: string
  accepts(value: unknown): boolean
}

/** One rule for every option of `T`, so that the compiler reports an option that has no rule. */
export type OptionRules<T> = { readonly [Name in keyof T]-?: Rule }

function typeRule(type: 'boolean' | 'string' | 'function'): Rule {
  return { expected: `a ${type}`, accepts: (value) => typeof value === type }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The common rules, named so that `must.string` reads as "must be a string". */
export const must = {
  boolean: typeRule('boolean'),
  string: typeRule('string'),
  function: typeRule('function'),
  object: { expected: 'an object', accepts: isObject },
  integer: { expected: 'an integer', accepts: Number.isSafeInteger },
  number: { expected: 'a number', accepts: (value) => typeof value === 'number' && !Number.isNaN(value) },
  signal: { expected: 'an AbortSignal', accepts: (value) => isObject(value) && 'aborted' in value },
  bytes: {
    expected: 'a string or bytes',
    accepts: (value) => typeof value === 'string' || value instanceof Uint8Array || value instanceof ArrayBuffer,
  },
  list: { expected: 'a list', accepts: Array.isArray },
  strings: {
    expected: 'a list of strings',
    accepts: (value) => Array.isArray(value) && value.every((each) => typeof each === 'string'),
  },
  /** Accepts anything. The option is validated later, when it is converted, with a more specific error. */
  unchecked: { expected: 'convertible', accepts: () => true },
} as const satisfies Record<string, Rule>

/** Returns a rule that accepts only the given strings. */
export function oneOf(...choices: readonly string[]): Rule {
  return {
    expected: `one of ${choices.map((choice) => `'${choice}'`).join(', ')}`,
    accepts: (value) => choices.includes(value as string),
  }
}

/**
 * Returns `value` unchanged.
 * @throws TypeError with the name and the value if the rule does not accept the value
 */
export function checkArgument<T>(name: string, value: T, rule: Rule): T {
  if (!rule.accepts(value)) throw new TypeError(`${name} must be ${rule.expected}, got ${describeArgument(value)}`)
  return value
}

/**
 * Returns `options` unchanged. An option that is undefined counts as absent.
 * @param owner the name of the call or object that takes the options, for error messages
 * @throws TypeError if an option is unknown or has the wrong type
 */
export function checkOptions<T>(owner: string, options: T, rules: Readonly<Record<string, Rule>>): T {
  const given: unknown = options
  // A promise or a signal has no enumerable properties, so it would pass as an empty set of options.
  if (!isObject(given) || given instanceof Promise || given instanceof AbortSignal) {
    throw new TypeError(`the options of ${owner} must be a plain object, got ${describeArgument(given)}`)
  }
  for (const name in given) {
    const value = given[name]
    if (value === undefined) continue
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined
    if (rule === undefined) {
      // The value of an unknown option may be a misplaced secret, and error messages are logged.
      const shown = /pass|token|secret|key$/i.test(name) ? typeof value : describeArgument(value)
      throw new TypeError(`${owner} has no option ${name} (got ${shown}): use ${Object.keys(rules).join(', ')}`)
    }
    checkArgument(name, value, rule)
  }
  return options
}

/** Like `checkArgument`, but keeps the value out of the message. */
export function checkPassword(password: string): string {
  if (typeof password !== 'string') throw new TypeError(`password must be a string, got ${typeof password}`)
  return password
}

/** Describes an invalid argument for an error message. */
export function describeArgument(given: unknown): string {
  if (given === null || given === undefined) return String(given)
  if (typeof given === 'function') return 'function'
  if (typeof given !== 'object') return `${typeof given} ${String(given).slice(0, 50)}`
  const className: string | undefined = given.constructor?.name
  return className === undefined || className === 'Object' ? 'object' : `object ${className}`
}
