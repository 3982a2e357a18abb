/** Reads the secret that the members and the controller share. */

import { errorMessage } from '../../base/error-message.ts'
import { readInputFile } from '../io/input-file.ts'
import { parseLifecycleSecret } from '../kubernetes/lifecycle-secret.ts'

/** Returns undefined if the path is ''. @throws Error that names the file */
export function readSecret(path: string): Buffer | undefined {
  if (path === '') return undefined
  let bytes: Buffer
  try {
    bytes = readInputFile(path)
  } catch (cause) {
    throw new Error(`--lifecycle-secret-file ${path} cannot be read: ${errorMessage(cause)}`)
  }
  // The file may hold bytes that are not valid UTF-8. Keep decoding them as UTF-8, so that every release derives the
  // same secret.
  return parseLifecycleSecret(bytes.toString(), path)
}
