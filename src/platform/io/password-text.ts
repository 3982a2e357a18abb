/**
 * Recognizes passwords that are probably not what the author of their file or Secret meant. The results are phrases to follow
 * "the password", and never quote it.
 */

export const passwordFileBytesMax = 4 << 10

/** Describes a password that nobody can type. Such a password is never set, but a user who has one already can still log in. */
export function findPasswordProblem(password: string): string | undefined {
  if (password.includes('\0')) return 'contains zero bytes, as UTF-16 does: save it as UTF-8'
  if (/[\r\n]/.test(password)) return 'has several lines: keep only the line with the password'
  return /(?!\t)\p{Cc}/u.test(password) ? 'contains a control character: remove it' : undefined
}

/** Also describes characters that are allowed, but easily overlooked. */
export function findPasswordWarning(password: string): string | undefined {
  const problem = findPasswordProblem(password)
  if (problem !== undefined) return problem
  if (password !== password.trim()) return 'starts or ends with white space, which counts as part of it'
  return /(?! )[\p{Cf}\p{Z}]/u.test(password)
    ? 'contains an invisible character, which counts as part of it'
    : undefined
}
