/** The `region` commands: `list`, `add`, `promote` and `remove`. */

import { codeOf } from '../../../client/errors.ts'
import { type Region, type RegionsResponse, RegionsService } from '../../../generated/keelson/region_admin.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { text } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { Code } from '../../../rules/errors.ts'
import { command, type Group } from '../shared/command.ts'
import { getRegionLag, getRegionLeaderName, memberName } from '../shared/regions.ts'
import type { Session } from '../shared/session.ts'
import { readPeerUrl } from './member.ts'

const { methods } = RegionsService

const list = command({
  name: 'list',
  usage: 'region list',
  summary: 'Lists the regions of the cluster',
  description: `Lists the regions as seen by the contacted member. Does not require a quorum.
The simple format shows each region's name, role, speaker (the region leader, or 'away' if none is reachable), commit index,
lag in entries behind the most advanced region, and members.`,
  async run({ session, args }) {
    session.rejectFormats('fields', 'protobuf')
    if (args.length > 0) throw badArguments('region list accepts no arguments')
    const regions = await awaitRegions(session.call(methods.regionList, {}))
    const rows = regions.map((region) => [
      region.name,
      region.role,
      getRegionLeaderName(region),
      String(region.commit),
      String(getRegionLag(region, regions)),
      region.members.map(memberName).sort().join(','),
    ])
    await session.print({
      simple: () => rows.map((cells) => `${escapeForTerminal(cells.join(', '))}\n`),
      json: () => regionsJson(regions),
      table: () => ({ headers: ['Region', 'Role', 'Speaker', 'Commit Index', 'Lag', 'Members'], rows }),
    })
  },
})

const add = command({
  name: 'add',
  usage: 'region add <regionName> --members <name=peerURL,...>',
  summary: 'Adds a non-voting region',
  description: 'Adds a region as a learner and prints the settings for starting its members.',
  flags: { members: text("the region's members, as in --initial-cluster: name=peerURL,name=peerURL") },
  async run({ session, flags, args }) {
    const name = parseRegionName(session, args)
    const members = parseMembers(flags.members)
    const regions = await awaitRegions(session.call(methods.regionAdd, { name, members }))
    const peers = regions
      .flatMap((region) => region.members)
      .flatMap((member) => member.peerUrls.map((url) => `${memberName(member)}=${url}`))
    await printChange(session, regions, [
      `Region ${name} added as a learner. Start its members with these settings, then run: keelsonctl region promote ${name}`,
      '',
      'ETCD_ENABLE_C_RAFT="true"',
      `ETCD_C_RAFT_CLUSTER="${name}"`,
      `ETCD_INITIAL_CLUSTER="${peers.join(',')}"`,
      'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ])
  },
})

const promote = command({
  name: 'promote',
  usage: 'region promote <regionName>',
  summary: 'Promotes a learner region that has caught up',
  description: 'Promotes a learner region to a voter once it has caught up. Its members then serve all requests.',
  async run({ session, args }) {
    const name = parseRegionName(session, args)
    const regions = await awaitRegions(session.call(methods.regionPromote, { name }))
    await printChange(session, regions, [`Region ${name} promoted`])
  },
})

const remove = command({
  name: 'remove',
  usage: 'region remove <regionName>',
  summary: 'Removes a region with all its members',
  description:
    'Removes a region, even an unreachable one. Its members stop. Send the request to a member of another region.',
  async run({ session, args }) {
    const name = parseRegionName(session, args)
    const regions = await awaitRegions(session.call(methods.regionRemove, { name }))
    await printChange(session, regions, [`Region ${name} removed`])
  },
})

export const region: Group = {
  name: 'region',
  summary: 'Manages the regions of a cluster that runs with --enable-c-raft',
  commands: [add, list, promote, remove],
}

function parseRegionName(session: Session, [name, ...more]: readonly string[]): string {
  session.rejectFormats('fields', 'protobuf', 'table')
  if (name === undefined || name === '') throw badArguments('region name not provided')
  if (more.length > 0) throw badArguments('too many arguments')
  return name
}

function parseMembers(given: string): { name: string; peerUrls: string[] }[] {
  const urls = new Map<string, string[]>()
  for (const pair of given.split(',')) {
    const [, name, url] = /^([^=]+)=(.+)$/.exec(pair.trim()) ?? []
    if (name === undefined || url === undefined)
      throw badArguments(`--members takes name=peerURL,name=peerURL, not "${pair}"`)
    urls.set(name, [...(urls.get(name) ?? []), readPeerUrl(url)])
  }
  return [...urls].map(([name, peerUrls]) => ({ name, peerUrls }))
}

async function awaitRegions(response: Promise<RegionsResponse>): Promise<readonly Region[]> {
  try {
    return (await response).regions
  } catch (error) {
    if (codeOf(error) !== Code.Unimplemented) throw error
    throw new Failure(
      ExitCode.Error,
      'this endpoint does not support regions: use a member that runs with --enable-c-raft',
    )
  }
}

function printChange(session: Session, regions: readonly Region[], lines: readonly string[]): Promise<void> {
  return session.print({
    simple: () => lines.map((line) => `${escapeForTerminal(session.qualify(line))}\n`),
    json: () => regionsJson(regions),
  })
}

function regionsJson(regions: readonly Region[]) {
  const membersJson = ({ members }: Region) =>
    members.map(({ id, name, peerUrls }) => ({ ID: id, name, peerURLs: peerUrls }))
  return { regions: regions.map((region) => ({ ...region, members: membersJson(region) })) }
}
