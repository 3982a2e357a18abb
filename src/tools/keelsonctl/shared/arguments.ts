/** Validates the arguments and flag values of commands. Invalid input throws a `Failure` with exit code 128. */
import { errorMessage } from '../../../base/error-message.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { quote } from '../../../platform/command-line/go-text.ts'

/** @param problem the error message if there is not exactly one argument */
export function singleArgument([first, ...more]: readonly string[], problem: string): string {
  if (first === undefined || more.length > 0) throw badArguments(problem)
  return first
}

/** @param describe builds the error message from the message that `parse` threw */
export function parseArgument<T>(given: string, parse: (text: string) => T, describe = (reason: string) => reason): T {
  try {
    return parse(given)
  } catch (error) {
    throw badArguments(describe(errorMessage(error)))
  }
}

export function checkFlagRange(flag: string, value: number, min: number, max: number): number {
  if (value < min || value > max) throw badArguments(`--${flag} is ${value}: expected a number from ${min} to ${max}`)
  return value
}

export function parseFlagChoice<T>(flag: string, value: string, choices: Readonly<Record<string, T>>): T {
  const choice = Object.hasOwn(choices, value) ? choices[value] : undefined
  if (choice === undefined)
    throw badArguments(`--${flag} is ${quote(value)}: expected one of ${Object.keys(choices).join(', ')}`)
  return choice
}
