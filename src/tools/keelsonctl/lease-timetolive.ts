import { keyBytes } from '../../base/bytes.ts'
import { LeaseService, LeaseTimeToLiveResponse } from '../../generated/etcdserverpb/lease.ts'
import { badArguments, ExitCode, Failure } from '../command-line/failure.ts'
import { bool } from '../command-line/flags.ts'
import { formatLeaseId, quote } from '../command-line/go-text.ts'
import { command } from './shared/command.ts'
import { field, headerFields, leaseField } from './shared/fields.ts'
import { readLeaseId } from './shared/ids.ts'
import { inlineHeaderJson } from './shared/messages.ts'
import type { OutputChunk } from './shared/session.ts'

export const leaseTimeToLive = command({
  name: 'timetolive',
  usage: 'lease timetolive <leaseID> [options]',
  summary: 'Get lease information',
  flags: { keys: bool('show the keys attached to the lease') },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const [given] = args
    if (given === undefined || args.length > 1)
      throw badArguments('lease timetolive command needs lease ID as argument')
    const request = { id: readLeaseId(given), keys: flags.keys }
    const response = await (await session.client())
      .call(LeaseService.methods.leaseTimeToLive, request)
      .catch((cause: Error) => {
        throw new Failure(ExitCode.BadConnection, cause.message, { cause })
      })
    const { header, id, ttl, grantedTtl } = response
    const keys = response.keys.map(keyBytes)
    await session.print({
      simple: () => simple(response, keys, flags.keys),
      json: () => ({
        ...inlineHeaderJson(header),
        id,
        ttl,
        'granted-ttl': grantedTtl,
        keys: keys.length === 0 ? null : keys,
      }),
      fields: (hex) =>
        headerFields(header, hex) +
        leaseField('ID', id, hex) +
        field('TTL', ttl) +
        field('GrantedTTL', grantedTtl) +
        keys.map((key) => field('Key', { bare: quote(key) })).join(''),
      protobuf: () => LeaseTimeToLiveResponse.encode(response),
    })
  },
})

function simple(
  { id, ttl, grantedTtl }: LeaseTimeToLiveResponse,
  keys: readonly Buffer[],
  withKeys: boolean,
): OutputChunk[] {
  if (grantedTtl === 0 && ttl === -1) return [`lease ${formatLeaseId(id)} already expired\n`]
  const times: OutputChunk[] = [`lease ${formatLeaseId(id)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)`]
  if (!withKeys) return [...times, '\n']
  const list = keys.flatMap((key, at) => (at === 0 ? [key] : [' ', key]))
  return [...times, ', attached keys([', ...list, '])\n']
}
