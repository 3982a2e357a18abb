/** `put`: writes one key. */

import { putRequest } from '../../../client/kv-messages.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { parseLeaseId } from '../../../platform/command-line/go-text.ts'
import { parseArgument } from '../shared/arguments.ts'
import { command, type Invocation } from '../shared/command.ts'
import { putReport } from '../shared/kv-report.ts'

export const putFlags = {
  lease: text('ID (in hex) of the lease to attach the key to', '0'),
  'prev-kv': bool('print the previous key-value pair'),
  'ignore-value': bool("keep the key's current value"),
  'ignore-lease': bool("keep the key's current lease"),
}

export const put = command({
  name: 'put',
  usage: 'put [options] <key> [value]',
  summary: 'Sets the value of a key',
  examples: [
    'put /config/color blue',
    'put /config/site.json < site.json',
    'put --lease=694d5765fc71500b /workers/a up',
  ],
  description: `Sets the value of a key. Without <value>, all of stdin is the value.

A <value> that begins with '-' would be read as a flag; '--' ends the flags:
  put <key> -- <value>
  put -- <key> <value>`,
  flags: putFlags,
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const request = await parsePutRequest({ flags, args }, () => session.readStdin())
    const response = await session.call(KvService.methods.put, request)
    await session.print(putReport(response, { hex: session.globals.hex }))
  },
})

/** Also used for the `put` lines of a transaction, which cannot read a value from stdin and pass no `readValue`. */
export async function parsePutRequest(
  { flags, args }: Pick<Invocation<typeof putFlags>, 'flags' | 'args'>,
  readValue: (() => Promise<Buffer>) | undefined,
) {
  const [key, value] = args
  const needsStdin = value === undefined && !flags['ignore-value']
  if (key === undefined || (needsStdin && readValue === undefined)) {
    throw badArguments('put command needs 1 argument and input from stdin or 2 arguments')
  }
  if (flags['ignore-value'] && value !== undefined) {
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set")
  }
  const bytes = needsStdin ? await readValue?.() : value
  return putRequest(key, bytes ?? '', {
    leaseId: parseArgument(flags.lease, parseLeaseId, (reason) => `bad lease ID (${reason}), expecting ID in Hex`),
    prevKv: flags['prev-kv'],
    ignoreValue: flags['ignore-value'],
    ignoreLease: flags['ignore-lease'],
  })
}
