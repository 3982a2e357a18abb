/** npm only warns about `engines`, and on an older Node.js a member would fail much later, while it serves. */
const oldestMajor = 26

export function requireSupportedNode(program: string): void {
  if (Number.parseInt(process.versions.node, 10) >= oldestMajor) return
  process.stderr.write(
    `Error: ${program} needs Node.js ${oldestMajor}, but ${process.execPath} is ${process.versions.node}: install Node.js ${oldestMajor}, and put it first on the PATH\n`,
  )
  process.exit(1)
}
