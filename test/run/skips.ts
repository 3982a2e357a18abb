/** Recognizes tests that did not run, and lists the skips that CI allows. */
import { resolve } from 'node:path'
import type { EventData } from 'node:test'

/** Each row has the start of the test file's path, and the start of the reason that the test gives. */
const allowedSkips: readonly (readonly [path: string, reason: string])[] = [
  // The nightly stages `kubernetes-full` and `variants` run these tests.
  ['test/k8s/', 'only in the full form'],
  ['', 'only in the full form: npm test -- --full'],
  // Containers often have IPv6 disabled.
  ['src/kubernetes/controller/', 'no IPv6 loopback address'],
  // The clone may be in a directory that only root can read.
  ['test/e2e/recovery/faults.test.ts', 'another user cannot run the program from here'],
]

export interface Skip {
  readonly file: string
  readonly name: string
  readonly reason: string
}

export function isAllowedSkip({ file, reason }: Skip): boolean {
  return allowedSkips.some(([path, start]) => file.startsWith(path) && reason.startsWith(start))
}

/** Returns why a finished test or suite of `file` checked nothing, or undefined if it ran. */
export function skipReason(
  file: string,
  { name, skip, todo }: EventData.TestPass | EventData.TestFail,
): string | undefined {
  if (todo) return 'marked as todo'
  if (skip !== undefined && skip !== false) return skip === true ? 'no reason given' : String(skip)
  // Node.js reports a file without tests as one passed test, named after the file.
  return resolve(name) === resolve(file) ? 'the file ran no tests' : undefined
}
