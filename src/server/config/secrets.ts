/** Hides passwords wherever settings are logged or served. */

const hidden = '[redacted]'

/**
 * Returns the text to show for a setting's value. In a user given as `NAME:PASSWORD`, only the password is hidden.
 * @param name a flag or an environment variable
 */
export function redact(name: string, text: string): string {
  if (text !== '' && /passw/i.test(name)) return hidden
  return /[-_]user(name)?$/i.test(name) ? text.replace(/:.*/s, `:${hidden}`) : text
}

/** Handles both `--name=value` and `--name value`. */
export function redactArguments(args: readonly string[]): string[] {
  return args.map((argument, i) => {
    const previous = args[i - 1] ?? ''
    const shown = /^--?[\w-]+$/.test(previous) ? redact(previous, argument) : argument
    return shown.replace(/^(--?[\w-]+)=(.*)$/s, (_, name: string, text: string) => `${name}=${redact(name, text)}`)
  })
}
