/** The `lease` commands. */
import { keyToBytes } from '../../../base/bytes.ts'
import { type Renewal, RequestError } from '../../../client/index.ts'
import {
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseService,
  LeaseTimeToLiveResponse,
} from '../../../generated/etcdserverpb/lease.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { formatLeaseId, parseInt64, parseLeaseId, quote } from '../../../platform/command-line/go-text.ts'
import { parseArgument, singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import { field, headerFields, leaseField } from '../shared/fields.ts'
import { omitZeroValues } from '../shared/json.ts'
import { headerJson, inlineHeaderJson } from '../shared/messages.ts'
import type { OutputChunk, Report } from '../shared/session.ts'

const { methods } = LeaseService

const grant = command({
  name: 'grant',
  usage: 'lease grant <ttl>',
  summary: 'Starts a lease that expires after a number of seconds',
  examples: ['lease grant 60'],
  async run({ session, args }) {
    session.rejectFormats('table')
    const given = singleArgument(args, 'lease grant command needs TTL argument')
    const client = await session.client()
    const request = {
      ttl: Number(
        parseArgument(given, parseInt64, (reason) => `bad TTL (${reason})\nUse a number of seconds without a unit.`),
      ),
    }
    const response = await client.call(methods.leaseGrant, request).catch((cause: Error) => {
      throw new Failure(ExitCode.Error, `failed to grant lease (${cause.message})`, { cause })
    })
    const { header, id, ttl, error } = response
    await session.print({
      simple: () => [`lease ${formatLeaseId(id)} granted with TTL(${ttl}s)\n`],
      json: () => ({ ...inlineHeaderJson(header), ID: id, TTL: ttl, Error: error }),
      fields: (hex) => headerFields(header, hex) + leaseField('ID', id, hex) + field('TTL', ttl),
      protobuf: () => LeaseGrantResponse.encode(response),
    })
  },
})

const keepAlive = command({
  name: 'keep-alive',
  usage: 'lease keep-alive [options] <leaseID>',
  summary: 'Renews a lease until interrupted',
  examples: ['lease keep-alive 694d5765fc71500b'],
  flags: { once: bool('renew once and exit') },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const given = singleArgument(args, 'lease keep-alive command needs lease ID as argument')
    const id = readLeaseId(given)
    const { leases } = await session.client()
    if (flags.once) {
      const renewal = await leases.keepAliveOnce(id).catch(failAsBadConnection)
      return session.print(renewalReport(renewal))
    }
    let printed = Promise.resolve()
    const onRenewed = (renewal: Renewal) => {
      printed = printed.then(() => session.print(renewalReport(renewal)))
    }
    await using alive = leases.keepAlive(id, { onRenewed })
    await alive.done
    await printed
    const { reason } = alive.lost
    if (!(reason instanceof RequestError) || reason.reason !== 'LeaseNotFound') throw reason
    if (session.format === 'simple') await session.out(`lease ${formatLeaseId(id)} expired or revoked.\n`)
  },
})

const list = command({
  name: 'list',
  usage: 'lease list',
  summary: 'Shows the ID of every lease that has not expired',
  async run({ session }) {
    session.rejectFormats('table')
    const response = await (await session.client()).call(methods.leaseLeases, {}).catch(failAsBadConnection)
    const { header, leases } = response
    await session.print({
      simple: () => [`found ${leases.length} leases\n`, ...leases.map(({ id }) => `${formatLeaseId(id)}\n`)],
      json: () => ({ ...inlineHeaderJson(header), leases: leases.map(({ id }) => ({ id })) }),
      fields: (hex) => headerFields(header, hex) + leases.map(({ id }) => leaseField('ID', id, hex)).join(''),
      protobuf: () => LeaseLeasesResponse.encode(response),
    })
  },
})

const revoke = command({
  name: 'revoke',
  usage: 'lease revoke <leaseID>',
  summary: 'Ends a lease now, and deletes its keys',
  async run({ session, args }) {
    session.rejectFormats('table')
    const given = singleArgument(args, 'lease revoke command needs 1 argument')
    const id = readLeaseId(given)
    const response = await (await session.client()).call(methods.leaseRevoke, { id }).catch((cause: Error) => {
      throw new Failure(ExitCode.Error, `failed to revoke lease (${cause.message})`, { cause })
    })
    await session.print({
      simple: () => [`lease ${formatLeaseId(id)} revoked\n`],
      json: () => omitZeroValues({ header: headerJson(response.header) }),
      fields: (hex) => headerFields(response.header, hex),
      protobuf: () => LeaseRevokeResponse.encode(response),
    })
  },
})

const timeToLive = command({
  name: 'timetolive',
  usage: 'lease timetolive <leaseID> [options]',
  summary: 'Shows how long a lease has left, and optionally its keys',
  examples: ['lease timetolive --keys 694d5765fc71500b'],
  flags: { keys: bool('show the keys attached to the lease') },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const given = singleArgument(args, 'lease timetolive command needs lease ID as argument')
    const request = { id: readLeaseId(given), keys: flags.keys }
    const response = await (await session.client()).call(methods.leaseTimeToLive, request).catch(failAsBadConnection)
    const { header, id, ttl, grantedTtl } = response
    const keys = response.keys.map(keyToBytes)
    await session.print({
      simple: () => formatTimeToLive(response, keys, flags.keys),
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

export const lease: Group = {
  name: 'lease',
  summary: 'Manages the leases that make keys expire',
  commands: [grant, keepAlive, list, revoke, timeToLive],
}

function readLeaseId(given: string): bigint {
  return parseArgument(given, parseLeaseId, (reason) => `bad lease ID arg (${reason}), expecting ID in Hex`)
}

/** etcdctl uses this exit code for every error of these requests. */
function failAsBadConnection(cause: Error): never {
  throw new Failure(ExitCode.BadConnection, cause.message, { cause })
}

function renewalReport({ header, id, ttlSeconds }: Renewal): Report {
  return {
    simple: () => [`lease ${formatLeaseId(id)} keepalived with TTL(${ttlSeconds})\n`],
    json: () => ({ ...inlineHeaderJson(header), ID: id, TTL: ttlSeconds }),
    fields: (hex) => headerFields(header, hex) + leaseField('ID', id, hex) + field('TTL', ttlSeconds),
    protobuf: () => LeaseKeepAliveResponse.encode({ header, id, ttl: ttlSeconds }),
  }
}

function formatTimeToLive(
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
