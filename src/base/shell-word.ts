/**
 * Quotes one word of a command that a person copies into bash or zsh. Invisible characters become escapes, so the
 * command that runs is the command that the person read.
 */
export function quoteShellWord(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word
  if (!/[\p{C}\p{Zl}\p{Zp}]/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`
  const toHex = (character: string) =>
    Array.from(new TextEncoder().encode(character), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')
  return `$'${word.replace(/[\p{C}\p{Zl}\p{Zp}'\\!]/gu, toHex)}'`
}
