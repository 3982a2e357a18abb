/**
 * The leading fields of an encoded `keelson.raft.Command`. They have fixed widths, so they can be read and written
 * without decoding the rest. All numbers are little endian.
 *
 *   | 0x09 | id: counter u48, low bits of the member id u16 | 0x11 | term u64 |
 *
 * A command with a proposal id has all bits of `term` set, and continues with
 *
 *   | 0x7a | 26 | origin u64 | epoch u48 | sequence u48 | low u48 |
 *
 * `low` is the low watermark: the member has no pending proposal with a lower sequence. No log entry has a term with
 * all bits set, so a release without proposal ids skips such a command.
 */
import { type ClusterMemberAttrSetRequest, Command } from '../../../generated/keelson/raft.ts'

const idTag = 0x09
const counterAt = 1
const memberBitsAt = 7
const termTag = 0x11
const termAt = 10
const shortBytes = 18
const proposalIdTag = 0x7a
const originAt = 20
const epochAt = 28
const sequenceAt = 34
const lowAt = 40
const longBytes = 46

/**
 * Builds the prefix shared by all of a member's commands.
 * @param epoch the epoch of the member's proposal ids, or 0 for commands without a proposal id
 */
export function buildCommandPrefix(memberId: bigint, epoch: number): Buffer {
  const prefix = Buffer.alloc(epoch === 0 ? shortBytes : longBytes)
  prefix[0] = idTag
  prefix.writeUInt16LE(Number(memberId & 0xffffn), memberBitsAt)
  prefix[termAt - 1] = termTag
  if (epoch === 0) return prefix
  prefix.fill(0xff, termAt, shortBytes)
  prefix[shortBytes] = proposalIdTag
  prefix[shortBytes + 1] = longBytes - originAt
  prefix.writeBigUInt64LE(memberId, originAt)
  prefix.writeUIntLE(epoch, epochAt, 6)
  return prefix
}

export function writeCounter(data: Buffer, counter: number): void {
  data.writeUIntLE(counter, counterAt, 6)
}

export function writeTerm(data: Buffer, term: number): void {
  data.writeUInt32LE(term % 2 ** 32, termAt)
  data.writeUInt32LE(Math.floor(term / 2 ** 32), termAt + 4)
}

export function writeSequence(data: Buffer, sequence: number, low: number): void {
  data.writeUIntLE(sequence, sequenceAt, 6)
  data.writeUIntLE(low, lowAt, 6)
}

/** Returns the counter in the command's id if its member bits match, otherwise undefined. */
export function readCounter(data: Buffer, memberBits: number): number | undefined {
  return hasPrefix(data) && data.readUInt16LE(memberBitsAt) === memberBits ? data.readUIntLE(counterAt, 6) : undefined
}

/** Returns the term for which a command was proposed, or 0 for any term. See `Command.term`. */
export function readCommandTerm(data: Buffer): number {
  if (data.length < shortBytes || data[termAt - 1] !== termTag) return 0
  return data.readUInt32LE(termAt) + data.readUInt32LE(termAt + 4) * 2 ** 32
}

export function hasProposalId(data: Buffer): boolean {
  return data.length >= longBytes && data[shortBytes] === proposalIdTag && hasPrefix(data)
}

/** Identifies a proposal in fast votes. Epoch and sequence are enough, because no two members share an epoch. */
export function readProposalId(data: Buffer): string | undefined {
  return hasProposalId(data) ? data.toString('latin1', epochAt, lowAt) : undefined
}

export function readOriginMemberId(data: Buffer): bigint {
  return data.readBigUInt64LE(originAt)
}

export function readEpoch(data: Buffer): number {
  return data.readUIntLE(epochAt, 6)
}

export function readSequence(data: Buffer): number {
  return data.readUIntLE(sequenceAt, 6)
}

export function readLowWatermark(data: Buffer): number {
  return data.readUIntLE(lowAt, 6)
}

/**
 * Returns a copy with a proposal id. The caller must still write the sequence.
 * @param prefix a prefix with an epoch
 */
export function withProposalId(data: Buffer, prefix: Buffer): Buffer {
  return Buffer.concat([data.subarray(0, termAt), prefix.subarray(termAt), data.subarray(shortBytes)])
}

/** Returns a copy without a proposal id. The caller must still write the term. */
export function withoutProposalId(data: Buffer): Buffer {
  return Buffer.concat([data.subarray(0, shortBytes), data.subarray(longBytes)])
}

/** Decodes the request and the caller, skipping the cost of decoding the id and term as bigints. */
export function decodeCommandBody(data: Buffer): Pick<Command, 'header' | 'request'> {
  return Command.decode(data, prefixBytes(data))
}

const leaseRevokeTag = 0x4a

/** Returns the lease that a command revokes, or undefined without decoding any other command. */
export function readRevokedLease(data: Buffer): bigint | undefined {
  if (data[prefixBytes(data)] !== leaseRevokeTag) return undefined
  const { request } = decodeCommandBody(data)
  return request?.case === 'leaseRevoke' ? request.value.id : undefined
}

/** Returns a command that is not about keys or leases, or undefined without decoding one that is. Only those have one-byte tags. */
export function readControlCommand(data: Buffer): Command['request'] {
  return (data[prefixBytes(data)] ?? 0) < 0x80 ? undefined : decodeCommandBody(data).request
}

const publicationTag = [0xaa, 0x51]

/** Returns the request that publishes a member, or undefined without decoding any other command. */
export function readPublication(data: Buffer): ClusterMemberAttrSetRequest | undefined {
  const at = prefixBytes(data)
  if (data[at] !== publicationTag[0] || data[at + 1] !== publicationTag[1]) return undefined
  const { request } = decodeCommandBody(data)
  return request?.case === 'clusterMemberAttrSet' ? request.value : undefined
}

/**
 * Overhead in etcd's envelope: the tag and length of the header, which is always present, and the tag of the id inside
 * it.
 */
const etcdHeaderBytes = 4

/**
 * Returns the size that a command would have in etcd's envelope, which has no term and encodes the id as a varint.
 * `--max-request-bytes` is compared with this size, so the largest accepted value matches etcd's exactly.
 * @param hasCaller true if the command identifies its caller
 */
export function etcdEncodedSize(data: Buffer, hasCaller: boolean): number {
  const idBits = 48 + 32 - Math.clz32(data.readUInt16LE(memberBitsAt))
  const ownHeader = hasCaller ? 3 : 0
  return data.length - prefixBytes(data) - ownHeader + etcdHeaderBytes + Math.ceil(idBits / 7)
}

function hasPrefix(data: Buffer): boolean {
  return data.length >= shortBytes && data[0] === idTag && data[termAt - 1] === termTag
}

function prefixBytes(data: Buffer): number {
  if (hasProposalId(data)) return longBytes
  return hasPrefix(data) ? shortBytes : 0
}
