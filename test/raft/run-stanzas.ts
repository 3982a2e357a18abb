/** Runs the stanzas of one scenario file and reports where the output differs from what is expected. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, type Stanza } from './datadriven.ts'

/** Keelson confirms every read with a quorum, so the core has no reads that rely on clocks. */
export function usesLeaseReads(path: string): boolean {
  return readFileSync(path, 'utf8').includes('read-only=lease-based')
}

/**
 * Runs a whole file. `runCommand` returns the output of a command.
 * @returns one message per failed stanza
 */
export function runStanzas(path: string, runCommand: (stanza: Stanza) => string): string[] {
  const failures: string[] = []
  for (const stanza of parse(readFileSync(path, 'utf8'))) {
    const got = endLine(outputOrError(stanza, runCommand))
    if (got === stanza.expected) continue
    failures.push(`${path}:${stanza.line}: ${stanza.command}\n--- expected\n${stanza.expected}--- got\n${got}`)
  }
  return failures
}

/** Returns the sorted paths of the scenario files in a directory. */
export function scenarioFiles(folder: string): string[] {
  const names = readdirSync(folder).filter((name) => name.endsWith('.txt'))
  return names.sort().map((name) => join(folder, name))
}

function outputOrError(stanza: Stanza, runCommand: (stanza: Stanza) => string): string {
  try {
    return runCommand(stanza)
  } catch (error) {
    // An exception fails this stanza, but the rest of the file still runs.
    return error instanceof Error ? (error.stack ?? error.message) : String(error)
  }
}

function endLine(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`
}
