/** What the commands of the simulations share. */

/** Ends the process after `--help`, and with 2 for a bad flag: 1 means that a rule was broken. */
export function optionsOrExit<Options>(usage: string, parse: (args: string[]) => Options): Options {
  // As after `| head`.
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
