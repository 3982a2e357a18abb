/** The `member` commands. */
import { splitAddresses } from '../../../base/address.ts'
import { hexId } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/error-message.ts'
import {
  ClusterService,
  type Member,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
} from '../../../generated/etcdserverpb/cluster.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal, quote } from '../../../platform/command-line/go-text.ts'
import { parseUrl } from '../../../server/config/urls.ts'
import { getFlags, isSerializable } from '../keys/get.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import { listMembers } from '../shared/endpoints.ts'
import { field, headerFields, idField } from '../shared/fields.ts'
import { type Json, omitZeroValues } from '../shared/json.ts'
import { resolveMember } from '../shared/member-argument.ts'
import { headerJson } from '../shared/messages.ts'
import type { Session } from '../shared/session.ts'

const { methods } = ClusterService
const missingMember = 'member ID is not provided'

interface MembersResponse {
  readonly header: ResponseHeader | undefined
  readonly member?: Member | undefined
  readonly members: readonly Member[]
}

const add = command({
  name: 'add',
  usage: 'member add <memberName> [options]',
  summary: 'Registers a new voter or learner',
  examples: ['member add d --learner --peer-urls=https://10.0.0.4:2380'],
  description: `Adds a member to the cluster and prints the settings for starting it.`,
  flags: {
    'peer-urls': text('comma-separated peer URLs of the new member'),
    learner: bool('add the member as a learner, to be promoted later'),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'table')
    const [name, ...more] = args
    if (name === undefined || name === '') throw badArguments('member name not provided')
    if (more.length > 0) throw badArguments('too many arguments')
    const peerUrls = readPeerUrls(flags['peer-urls'])
    const response = await session.call(methods.memberAdd, { peerUrls, isLearner: flags.learner })
    const id = response.member?.id ?? 0n
    const peers = response.members.flatMap((member) => {
      return member.peerUrls.map((url) => `${member.id === id ? name : member.name}=${url}`)
    })
    const sentence = [
      describeChange(id, flags.learner ? 'added as learner to' : 'added to', response),
      `ETCD_NAME=${quote(name)}`,
      `ETCD_INITIAL_CLUSTER=${quote(peers.join(','))}`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${quote((response.member?.peerUrls ?? []).join(','))}`,
      `ETCD_INITIAL_CLUSTER_STATE="existing"`,
      '',
    ].join('\n')
    await printChange(session, MemberAddResponse, response, sentence)
  },
})

const list = command({
  name: 'list',
  usage: 'member list',
  summary: "Shows each member's ID, name and URLs",
  examples: ['member list -w table'],
  description: `Shows one line for each member.
The simple format shows ID, status, name, peer addresses, client addresses and whether the member is a learner.`,
  flags: { consistency: getFlags.consistency },
  async run({ session, flags, given }) {
    const request = { linearizable: !isSerializable(flags.consistency) }
    const response = await (given.has('consistency') ? session.call(methods.memberList, request) : listMembers(session))
    await session.print({
      simple: () => response.members.map((member) => `${escapeForTerminal(memberCells(member).join(', '))}\n`),
      json: () => membersJson(response, session.globals.hex),
      fields: (hex) =>
        headerFields(response.header, hex) + response.members.map((each) => memberFields(each, hex)).join(''),
      table: () => ({
        headers: ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'],
        rows: response.members.map(memberCells),
      }),
      protobuf: () => MemberListResponse.encode(response),
    })
  },
})

const promote = command({
  name: 'promote',
  usage: 'member promote <name or ID>',
  summary: 'Makes a learner a voter once it has caught up',
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    const id = await readMemberId(session, args)
    const response = await session.call(methods.memberPromote, { id })
    await printChange(session, MemberPromoteResponse, response, describeChange(id, 'promoted in', response))
  },
})

const remove = command({
  name: 'remove',
  usage: 'member remove <name or ID>',
  summary: 'Takes a member out of the cluster for good',
  examples: ['member remove db2', 'member remove 8e9e05c52164694d'],
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    const id = await readMemberId(session, args)
    const response = await session.call(methods.memberRemove, { id })
    await printChange(session, MemberRemoveResponse, response, describeChange(id, 'removed from', response))
  },
})

const update = command({
  name: 'update',
  usage: 'member update <name or ID> [options]',
  summary: 'Changes the peer URLs of a member',
  flags: { 'peer-urls': text('comma-separated new peer URLs of the member') },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'table')
    const given = singleArgument(args, missingMember)
    const peerUrls = readPeerUrls(flags['peer-urls'])
    const request = { id: await resolveMember(session, given), peerUrls }
    const response = await session.call(methods.memberUpdate, request)
    await printChange(session, MemberUpdateResponse, response, describeChange(request.id, 'updated in', response))
  },
})

export const member: Group = {
  name: 'member',
  summary: 'Manages the members of the cluster',
  commands: [add, list, promote, remove, update],
}

function readMemberId(session: Session, args: readonly string[]): Promise<bigint> {
  return resolveMember(session, singleArgument(args, missingMember))
}

function readPeerUrls(given: string): string[] {
  if (given === '') throw badArguments('member peer urls not provided')
  return orFail(() => splitAddresses(given)).map(readPeerUrl)
}

/** Validates one peer URL and fills in a missing scheme or host. @throws Failure */
export function readPeerUrl(text: string): string {
  return orFail(() => parseUrl(text).text)
}

function orFail<T>(parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new Failure(ExitCode.Error, errorMessage(cause), { cause })
  }
}

function describeChange(id: bigint, change: string, { header }: MembersResponse): string {
  return `Member ${hexId(id).padStart(16)} ${change} cluster ${hexId(header?.clusterId ?? 0n).padStart(16)}\n`
}

/** Prints `sentence` in the simple format, and the resulting member list in the other formats. */
function printChange<R extends MembersResponse>(
  session: Session,
  codec: { encode(response: NoInfer<R>): Buffer },
  response: R,
  sentence: string,
): Promise<void> {
  return session.print({
    simple: () => [sentence],
    json: () => membersJson(response, session.globals.hex),
    protobuf: () => codec.encode(response),
  })
}

/** @param hex print ids as hex strings instead of numbers */
function membersJson({ header, member, members }: MembersResponse, hex: boolean): Json {
  const memberJson = ({ id, name, peerUrls, clientUrls, isLearner }: Member): Json =>
    omitZeroValues({ ID: hex ? hexId(id) : id, name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner })
  const hexHeaderJson = ({ clusterId, memberId, raftTerm }: ResponseHeader): Json =>
    omitZeroValues({ cluster_id: hexId(clusterId), member_id: hexId(memberId), raft_term: raftTerm })
  return omitZeroValues({
    header: hex && header !== undefined ? hexHeaderJson(header) : headerJson(header),
    member: member && memberJson(member),
    members: members.map(memberJson),
  })
}

function memberCells({ id, name, peerUrls, clientUrls, isLearner }: Member): string[] {
  const status = name === '' ? 'unstarted' : 'started'
  return [hexId(id), status, name, peerUrls.join(','), clientUrls.join(','), String(isLearner)]
}

function memberFields({ id, name, peerUrls, clientUrls, isLearner }: Member, hex: boolean): string {
  return [
    idField('ID', id, hex),
    field('Name', name),
    ...peerUrls.map((url) => field('PeerURL', url)),
    ...clientUrls.map((url) => field('ClientURL', url)),
    field('IsLearner', isLearner),
    '\n',
  ].join('')
}
