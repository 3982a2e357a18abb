/** Reads a declaration and the passwords that it refers to. */
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { decodeTextFile } from '../../../base/decode-text.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatName } from '../../../base/format-key.ts'
import type { Declaration, DeclaredUser } from '../../../operations/access/declaration.ts'
import { declarationLimits, parseDeclaration } from '../../../operations/access/parse.ts'
import { findFormat } from '../../../operations/key-files/documents.ts'
import { PositionError } from '../../../operations/key-files/syntax.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { findDescriptor } from '../../../platform/io/input-file.ts'
import { passwordFileBytesMax } from '../../../platform/io/password-text.ts'
import { passwordBytesMax } from '../../../platform/io/passwords.ts'
import { readText } from '../../../platform/io/text-file.ts'
import { trimSecret } from '../../../platform/kubernetes/member-pod.ts'
import type { Session } from '../shared/session.ts'

export interface DeclarationFile {
  readonly declaration: Declaration
  readonly passwords: ReadonlyMap<string, string>
  /** Returns an error that names the line of a user. */
  reject(user: string, problem: string): Failure
}

/**
 * @param path a file, or - for stdin
 * @param passwordDirectory holds a file for each user whose password the declaration does not name, or is ''
 * @throws Failure if the declaration is invalid, or a password is missing
 */
export async function readDeclarationFile(
  session: Session,
  path: string,
  passwordDirectory: string,
): Promise<DeclarationFile> {
  if (passwordDirectory !== '' && !existsSync(passwordDirectory))
    throw badArguments(`--password-dir ${passwordDirectory} does not exist`)
  let text = ''
  const toFailure = (cause: unknown): Failure => {
    const problem = cause instanceof PositionError ? cause.describe(text) : errorMessage(cause)
    return new Failure(ExitCode.InvalidInput, `${path === '-' ? 'stdin' : path}: ${escapeForTerminal(problem)}`, {
      cause,
    })
  }
  let declaration: Declaration
  try {
    text = decodeTextFile(await session.readInput(path, declarationLimits.bytesMax))
    declaration = parseDeclaration(text, findFormat(path))
  } catch (error) {
    throw toFailure(error)
  }
  const reject = (user: string, problem: string): Failure =>
    toFailure(new PositionError(declaration.users.get(user)?.at ?? 0, `user ${formatName(user)}: ${problem}.`))
  for (const warning of declaration.warnings) session.printStderr(`Warning: ${warning}`)
  const directory = findDescriptor(path) === undefined ? dirname(path) : '.'
  const passwords = new Map<string, string>()
  for (const [name, user] of declaration.users) {
    const inDirectory = passwordDirectory !== '' && isRelativePath(name) && existsSync(join(passwordDirectory, name))
    const login = user.login ?? (inDirectory ? { file: resolve(passwordDirectory, name) } : undefined)
    try {
      if (typeof login === 'object') passwords.set(name, readPassword(login, directory, session.environment))
    } catch (error) {
      throw reject(name, errorMessage(error))
    }
  }
  return { declaration, passwords, reject }
}

/** False for a name such as `../key` or `./root`, which would get a file that is not its own. */
function isRelativePath(name: string): boolean {
  return name.split('/').every((part) => !['', '.', '..'].includes(part))
}

function readPasswordFile(path: string): string {
  try {
    return readText(path, passwordFileBytesMax)
  } catch (cause) {
    throw new Error(`cannot read the password file ${path}: ${errorMessage(cause)}`, { cause })
  }
}

function readPassword(
  source: Extract<DeclaredUser['login'], object>,
  directory: string,
  environment: NodeJS.ProcessEnv,
): string {
  const place = 'file' in source ? `the file ${resolve(directory, source.file)}` : `the variable ${source.variable}`
  const password = trimSecret(
    'file' in source ? readPasswordFile(resolve(directory, source.file)) : (environment[source.variable] ?? ''),
  )
  if (!password) throw new Error(`${place} holds no password`)
  if (Buffer.byteLength(password) > passwordBytesMax)
    throw new Error(`the password in ${place} is longer than ${passwordBytesMax} bytes`)
  return password
}
