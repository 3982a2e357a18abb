/** Finds the commands in advice and error messages, which are plain sentences because a terminal shows them too. */

export interface TextPart {
  readonly text: string
  readonly isCommand: boolean
}

/** These words continue the sentence. No command has them as a name or an argument. */
const proseWords = 'again|and|as|at|before|first|for|from|if|in|instead|on|or|that|then|to|until|when|which|with'
/** Punctuation belongs to a word only inside it, as in a list of URLs. */
const bareWord = String.raw`(?:[^\s'(),;:.]|[,;:.](?=[^\s')]))+`
const quotedWord = String.raw`'[^']*'(?:\\''[^']*')*`
const command = new RegExp(
  String.raw`((?<![\w/-])(?:keelsonctl|kubectl keelson)(?: (?!(?:${proseWords})(?![\w/-]))(?:${bareWord}|${quotedWord}))+)`,
)

export function splitCommands(text: string): TextPart[] {
  const pieces = text.split(command)
  return pieces.map((piece, i) => ({ text: piece, isCommand: i % 2 === 1 })).filter((part) => part.text !== '')
}
