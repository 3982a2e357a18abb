/** Command-line helpers shared by the simulations and benchmarks. */

/** Exits after `--help`, and with code 2 for a bad flag. Code 1 is reserved for a violated rule. */
export function optionsOrExit<Options>(usage: string, parse: (args: string[]) => Options): Options {
  // EPIPE occurs when the output is piped to `head`, for example.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
    process.exit(141)
  })
  const args = process.argv.slice(2)
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(`${usage}\n`)
    process.exit(0)
  }
  try {
    return parse(args)
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : error}\n\n${usage}\n`)
    process.exit(2)
  }
}

export function wholeNumber(flag: string, text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new RangeError(`${flag} takes a whole number from 1 on, got "${text}"`)
  return Number(text)
}
