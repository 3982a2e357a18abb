/** The `kept` commands. They need no lock, because a member never opens kept data. */
import { dirname, join, resolve } from 'node:path'
import { formatBinarySize } from '../../../base/format-size.ts'
import { quoteShellWord } from '../../../base/shell-word.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { text } from '../../../platform/command-line/flags.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { memberDirectory } from '../../../server/member/data-files.ts'
import { type KeptData, listKeptData } from '../../../server/member/kept-data.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'

const directoryFlags = { 'data-dir': text("The member's data directory") }
const description = `Kept data is a replaced state, or the directory of a former member, that may hold the only copy of some writes.
Nothing deletes it automatically. Run this command on the member's machine or in its pod. The member may be running.

A removal cannot be undone, so save the data first:

  keelsonctl snapshot save --data-dir DIR/NAME FILE`

async function findKeptData(dataDir: string): Promise<KeptData[]> {
  if (dataDir === '') throw badArguments('--data-dir is required')
  const kept = await listKeptData(realFiles, dataDir)
  // A pod that has set its data aside has no member's directory until it joins again.
  if (kept.length === 0 && (await realFiles.stat(memberDirectory(dataDir))) === undefined)
    throw badArguments(`${dataDir} is not a data directory: ${memberDirectory(dataDir)} does not exist`)
  return kept
}

const list = command({
  name: 'list',
  usage: 'kept list --data-dir <directory>',
  summary: 'Lists the kept data of a data directory',
  description,
  flags: directoryFlags,
  async run({ session, args, flags }) {
    session.rejectFormats('table', 'fields', 'protobuf')
    if (args.length > 0) throw badArguments('kept list command accepts no arguments')
    const dataDir = flags['data-dir']
    const found = await findKeptData(dataDir)
    const describe = ({ name, kind, bytes }: KeptData): string =>
      `${name}, ${kind}, ${formatBinarySize(bytes)}\n` +
      `  save:   keelsonctl snapshot save --data-dir ${quoteShellWord(join(dataDir, name))} FILE\n` +
      `  remove: keelsonctl kept remove --data-dir ${quoteShellWord(dataDir)} ${name}\n`
    await session.print({
      simple: () => (found.length === 0 ? ['No kept data\n'] : found.map(describe)),
      json: () => ({ kept: found.map((each) => ({ ...each })) }),
    })
  },
})

const remove = command({
  name: 'remove',
  usage: 'kept remove --data-dir <directory> <name>',
  summary: 'Deletes one directory of kept data',
  description,
  flags: directoryFlags,
  async run({ session, args, flags }) {
    session.rejectFormats('table', 'fields', 'protobuf')
    const given = singleArgument(args, "kept remove command needs one name from 'keelsonctl kept list'")
    const dataDir = flags['data-dir']
    const found = await findKeptData(dataDir)
    const target = found.find(({ name }) => resolve(dataDir, name) === resolve(dataDir, given))
    if (target === undefined) throw badArguments(`${given} is not kept data: see 'keelsonctl kept list'`)
    const nested = found.find(({ name }) => dirname(name) === target.name)
    if (nested !== undefined) throw badArguments(`${given} holds another history: save and remove ${nested.name} first`)
    await realFiles.remove(join(dataDir, target.name))
    await session.print({
      simple: () => [`Removed ${target.name} (${formatBinarySize(target.bytes)})\n`],
      json: () => ({ removed: { ...target } }),
    })
  },
})

export const kept: Group = {
  name: 'kept',
  summary: 'Manages data that may hold the only copy of some writes',
  commands: [list, remove],
}
