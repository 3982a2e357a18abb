/** Reads the secret that the members and the controller share. */
import { readFileSync } from 'node:fs'
import { parseLifecycleSecret } from '../kubernetes/lifecycle-secret.ts'

/** Returns undefined if the path is ''. @throws Error that names the file */
export function readSecret(path: string): Buffer | undefined {
  // The file may hold bytes that are not valid UTF-8. Keep decoding them as UTF-8, so that every release derives the
  // same secret.
  return path === '' ? undefined : parseLifecycleSecret(readFileSync(path, 'utf8'), path)
}
