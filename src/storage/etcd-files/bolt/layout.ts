/**
 * The page layout of a bbolt file, the format of etcd's database and snapshots (go.etcd.io/bbolt, file version 2).
 *
 *   page 0, 1   meta: two copies; the newer valid one is used
 *   any other   | id u64 | kind u16 | count u16 | overflow u32 |  elements  | keys and values |
 *
 *   leaf element     | flags u32 | offset u32 | key bytes u32 | value bytes u32 |
 *   branch element   | offset u32 | key bytes u32 | page u64 |
 *
 * All numbers are little-endian. Offsets are relative to the start of their element. Content longer than one page
 * continues in the next `overflow` pages. The root is a leaf that lists the bucket names. A bucket's value holds its
 * root page and a sequence number. If the page is 0, the bucket's root follows inline.
 */
import { assert } from '../../../base/assert.ts'

export const pageHeaderBytes = 16
export const elementBytes = 16
export const bucketValueBytes = 16
/** Leaf element flag: the value is a bucket. */
export const bucketFlag = 1
/** The page size that Keelson writes. Other files may use another size, which their meta page records. */
export const defaultPageBytes = 4096

export const pageKind = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const

const magic = 0xed0cdaed
const fileVersion = 2
const metaBytes = 64
const checksumAt = 56
/** Stored instead of a freelist page, as in etcd's own files. Every page that no bucket references is then free. */
const noFreelist = 2n ** 64n - 1n

export interface Meta {
  readonly pageBytes: number
  /** The page of the root bucket. */
  readonly root: number
  /** The number of pages in the file, used or free. All page ids are below it. */
  readonly pages: number
  readonly transaction: number
}

/** Encodes a complete meta page. Even transactions belong on page 0, and odd ones on page 1. */
export function encodeMeta({ pageBytes, root, pages, transaction }: Meta): Buffer {
  assert(root < pages, 'the root page is within the file', root, pages)
  const page = Buffer.alloc(pageBytes)
  page.writeBigUInt64LE(BigInt(transaction % 2), 0)
  page.writeUInt16LE(pageKind.meta, 8)
  const meta = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes)
  meta.writeUInt32LE(magic, 0)
  meta.writeUInt32LE(fileVersion, 4)
  meta.writeUInt32LE(pageBytes, 8)
  meta.writeBigUInt64LE(BigInt(root), 16)
  meta.writeBigUInt64LE(noFreelist, 32)
  meta.writeBigUInt64LE(BigInt(pages), 40)
  meta.writeBigUInt64LE(BigInt(transaction), 48)
  meta.writeBigUInt64LE(fnv1a(meta.subarray(0, checksumAt)), checksumAt)
  return page
}

/**
 * Returns undefined if the page is not a valid meta page.
 * @param page at least the first 80 bytes of the page
 */
export function decodeMeta(page: Buffer): Meta | undefined {
  const meta = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes)
  if (meta.length < metaBytes || meta.readUInt32LE(0) !== magic || meta.readUInt32LE(4) !== fileVersion)
    return undefined
  if (meta.readBigUInt64LE(checksumAt) !== fnv1a(meta.subarray(0, checksumAt))) return undefined
  return {
    pageBytes: meta.readUInt32LE(8),
    root: Number(meta.readBigUInt64LE(16)),
    pages: Number(meta.readBigUInt64LE(40)),
    transaction: Number(meta.readBigUInt64LE(48)),
  }
}

/** 64-bit FNV-1a. */
function fnv1a(bytes: Buffer): bigint {
  let hash = 0xcbf29ce484222325n
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash
}
