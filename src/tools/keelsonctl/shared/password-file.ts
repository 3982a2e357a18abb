import { errorMessage } from '../../../base/error-message.ts'
import type { ClientOptions } from '../../../client/index.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { findPasswordWarning, passwordFileBytesMax } from '../../../platform/io/password-text.ts'
import { readText } from '../../../platform/io/text-file.ts'
import { trimSecret } from '../../../platform/kubernetes/member-pod.ts'

/**
 * Returns a login whose password is read from the file on each use, so that a long-running command survives a rotation.
 * @throws Failure now or on use, if the file holds no password
 */
export function followPasswordFile(
  user: string,
  path: string,
  printStderr: (line: string) => void,
): NonNullable<ClientOptions['credentials']> {
  if (user === '' || user.includes(':')) throw badArguments('--password-file needs --user, with only the name')
  const read = (): string => {
    let password: string
    try {
      password = trimSecret(readText(path, passwordFileBytesMax))
    } catch (error) {
      throw badArguments(`cannot read --password-file ${path}: ${errorMessage(error)}`)
    }
    if (password === '') throw badArguments(`--password-file ${path} is empty`)
    return password
  }
  const warning = findPasswordWarning(read())
  if (warning !== undefined) printStderr(`Warning: the password in ${path} ${warning}`)
  return {
    user,
    get password() {
      return read()
    },
  }
}
