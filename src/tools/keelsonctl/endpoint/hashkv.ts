import type { HashKVResponse } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { integer } from '../../../platform/command-line/flags.ts'
import { command } from '../shared/command.ts'
import { clusterFlag, resolveTargetEndpoints } from '../shared/endpoints.ts'
import { field, headerFields } from '../shared/fields.ts'
import { omitZeroValues } from '../shared/json.ts'
import { headerJson } from '../shared/messages.ts'

interface EndpointHash {
  readonly endpoint: string
  readonly hash: HashKVResponse
}

export const endpointHashKv = command({
  name: 'hashkv',
  usage: 'endpoint hashkv',
  summary: "Hashes each endpoint's keys and history, to compare members",
  flags: { ...clusterFlag, rev: integer('hash the history up to this revision; 0 for all of it') },
  timeoutCause: 'the hash needs a longer --command-timeout, or the cluster has no quorum',
  async run({ session, flags }) {
    session.rejectFormats('protobuf')
    const client = await session.client()
    const found: EndpointHash[] = []
    let failure: Error | undefined
    for (const endpoint of await resolveTargetEndpoints(session, flags.cluster)) {
      try {
        found.push({ endpoint, hash: await client.maintenance.hashKv(flags.rev, { endpoint }) })
      } catch (error) {
        if (!(error instanceof Error)) throw error
        failure = error
        session.printStderr(`Failed to get the hash of endpoint ${endpoint} (${error.message})`)
      }
    }
    await session.print({
      simple: () => found.map((each) => `${cells(each).join(', ')}\n`),
      json: () => (found.length === 0 ? null : found.map(hashJson)),
      fields: (hex) => found.map((each) => hashFields(each, hex)).join(''),
      table: () => ({ headers: ['Endpoint', 'Hash', 'Hash Revision'], rows: found.map(cells) }),
    })
    if (failure !== undefined) throw new Failure(ExitCode.Error, failure.message, { cause: failure })
  },
})

function cells({ endpoint, hash }: EndpointHash): string[] {
  return [endpoint, String(hash.hash), String(hash.hashRevision)]
}

function hashJson({ endpoint, hash }: EndpointHash) {
  const fields = omitZeroValues({
    header: headerJson(hash.header),
    hash: hash.hash,
    compact_revision: hash.compactRevision,
    hash_revision: hash.hashRevision,
  })
  return { Endpoint: endpoint, HashKV: fields }
}

function hashFields({ endpoint, hash }: EndpointHash, hex: boolean): string {
  const lines = [field('Endpoint', endpoint), field('Hash', hash.hash), field('HashRevision', hash.hashRevision)]
  return `${headerFields(hash.header, hex)}${lines.join('')}\n`
}
