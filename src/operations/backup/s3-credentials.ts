/** Reads S3 credentials from a mounted Secret, and recognizes the errors with which a service rejects credentials. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type S3ClientConfig, S3ServiceException } from '@aws-sdk/client-s3'
import { errorCode } from '../../platform/io/files.ts'

/**
 * Reads the directory `S3_CREDENTIALS_DIR`, whose files are named after AWS's variables. Unlike a variable, a file can change
 * while the process runs. If the directory has no key, the SDK searches its own sources, because a Secret may only name a role.
 */
export function readMountedCredentials(environment: NodeJS.ProcessEnv): Pick<S3ClientConfig, 'credentials'> {
  const directory = environment['S3_CREDENTIALS_DIR']
  if (!directory) return {}
  const read = (name: string): string => {
    try {
      return readFileSync(join(directory, name), 'utf8').trim()
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return ''
      throw error
    }
  }
  const accessKeyId = read('AWS_ACCESS_KEY_ID')
  const secretAccessKey = read('AWS_SECRET_ACCESS_KEY')
  const sessionToken = read('AWS_SESSION_TOKEN')
  if (accessKeyId === '' || secretAccessKey === '') return {}
  return { credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) } }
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
