/** `del`: deletes a key or a range. */
import { setTimeout as pause } from 'node:timers/promises'
import { deleteRequest } from '../../../client/kv-messages.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { quote } from '../../../platform/command-line/go-text.ts'
import { command, type Invocation } from '../shared/command.ts'
import { deleteReport } from '../shared/kv-report.ts'
import { parseRangeFlags } from './get.ts'

export const delFlags = {
  prefix: bool('delete all keys with the prefix <key>'),
  'from-key': bool('delete all keys greater than or equal to <key>, in byte order'),
  'prev-kv': bool('print the deleted key-value pairs'),
  range: bool('delete the range [key, range_end) without the 2-second delay'),
}

const rangeDeleteDelayMs = 2000

export const del = command({
  name: 'del',
  usage: 'del [options] <key> [range_end]',
  summary: 'Deletes one key, the keys under a prefix, or those from <key> up to but not including [range_end]',
  examples: ['del /config/color', 'del --prefix --prev-kv /workers/'],
  flags: delFlags,
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const request = parseDelRequest({ flags, args })
    const [key = '', rangeEnd] = args
    if (rangeEnd !== undefined && !flags.range) {
      session.printStderr(
        `Warning: Keys between ${quote(key)} and ${quote(rangeEnd)} will be deleted. Please interrupt the command ` +
          'within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.',
      )
      await pause(rangeDeleteDelayMs)
    }
    const response = await session.call(KvService.methods.deleteRange, request)
    await session.print(deleteReport(response, { hex: session.globals.hex }))
  },
})

/** Also used for the `del` lines of a transaction. */
export function parseDelRequest({ flags, args }: Pick<Invocation<typeof delFlags>, 'flags' | 'args'>) {
  const [key, rangeEnd] = args
  if (key === undefined) {
    throw badArguments('del command needs one argument as key and an optional argument as range_end')
  }
  return deleteRequest(key, { ...parseRangeFlags(flags, rangeEnd), prevKv: flags['prev-kv'] })
}
