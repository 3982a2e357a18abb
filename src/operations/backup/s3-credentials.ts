/** Reads S3 credentials from a mounted Secret, and recognizes the errors with which a service rejects credentials. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type S3ClientConfig, S3ServiceException } from '@aws-sdk/client-s3'
import { errorMessage } from '../../base/error-message.ts'
import { errorCode } from '../../platform/io/files.ts'
import { readText } from '../../platform/io/text-file.ts'

const headerValue = /^[ -~]*$/
/** The secret key is never sent, and some services allow any password. */
const singleLine = /^\P{Cc}*$/u

/**
 * Reads the directory `S3_CREDENTIALS_DIR`, whose files are named after AWS's variables. Unlike a variable, a file can change
 * while the process runs. If the directory has no key, the SDK searches its own sources, because a Secret may only name a role.
 */
export function readMountedCredentials(environment: NodeJS.ProcessEnv): Pick<S3ClientConfig, 'credentials'> {
  const directory = environment['S3_CREDENTIALS_DIR']
  if (!directory) return {}
  const accessKeyId = readValue(join(directory, 'AWS_ACCESS_KEY_ID'), headerValue)
  const secretAccessKey = readValue(join(directory, 'AWS_SECRET_ACCESS_KEY'), singleLine)
  const sessionToken = readValue(join(directory, 'AWS_SESSION_TOKEN'), headerValue)
  if (accessKeyId === '' || secretAccessKey === '') return {}
  return { credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) } }
}

/** Returns '' for a missing file. An error never includes the content. */
function readValue(path: string, pattern: RegExp): string {
  try {
    const value = readText(path).trim()
    if (!pattern.test(value))
      throw new Error('it has several lines or an invalid character: save only the value, as UTF-8')
    return value
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return ''
    // The error has no cause, because its code would pass for the fault of a stored file.
    throw new Error(`cannot use the S3 credentials in ${path}: ${errorMessage(error)}`)
  }
}

/** Returns a sentence to append to an error about credentials, or '' unless `S3_CREDENTIALS_DIR` names a missing directory. */
export function describeMissingDirectory(environment: NodeJS.ProcessEnv): string {
  const directory = environment['S3_CREDENTIALS_DIR']
  return !directory || existsSync(directory) ? '' : `. S3_CREDENTIALS_DIR is ${directory}, which does not exist`
}

const rejectionCodes =
  /AccessKey|SignatureDoesNotMatch|(Expired|Invalid|InvalidClient)Token|TokenRefresh|InvalidSecurity/

export function rejectsCredentials({ name, $metadata }: S3ServiceException): boolean {
  return $metadata.httpStatusCode === 401 || rejectionCodes.test(name)
}

/** Wider than `rejectsCredentials`, because services differ in their codes, and a retired key may only lose its permissions. */
export function mayNeedNewCredentials(error: unknown): boolean {
  if (!(error instanceof S3ServiceException)) return error instanceof Error && error.name === 'CredentialsProviderError'
  return [400, 401, 403].includes(error.$metadata.httpStatusCode ?? 0) && error.name !== 'InvalidObjectState'
}
