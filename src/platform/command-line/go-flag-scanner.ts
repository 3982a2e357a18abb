/** The syntax of Go's `flag` package. The other dialect, pflag, is in `flags.ts`. */

export interface GoFlag {
  /** The whole argument, with its dashes. */
  readonly word: string
  readonly name: string
  /**
   * Returns the text after `=`. Without `=`, a boolean flag is `true` and any other flag consumes the next argument, if
   * there is one.
   */
  takeValue(isBoolean: boolean): string | undefined
}

/**
 * Removes flags (`-x`, `--x`, `--x=v`) from the front of `words`. Stops at the first other argument, such as `--`, and
 * leaves it there.
 */
export function* scanGoFlags(words: string[]): Generator<GoFlag> {
  for (;;) {
    const [word, name = '', inline] = /^--?(?=[^-])([^=]*)(?:=(.*))?$/s.exec(words[0] ?? '') ?? []
    if (word === undefined) return
    words.shift()
    yield { word, name, takeValue: (isBoolean) => inline ?? (isBoolean ? 'true' : words.shift()) }
  }
}
