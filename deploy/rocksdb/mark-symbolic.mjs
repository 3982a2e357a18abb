/**
 * Patches the prebuilt glibc binary of `rocksdb` 5.2.1 so that Node.js can load it.
 *
 * The binary uses the old `std::string` ABI of libstdc++ and runs a `std::regex` in a static initializer. Node.js exports
 * weak symbols of the same names with the new ABI. The dynamic linker prefers those, and the initializer aborts in `free`
 * (Level/rocksdb#228, nodejs/node#52436). A shared object marked `DT_SYMBOLIC` resolves symbols in itself first.
 */

// ELF-64, little endian: offsets in the file header and in a program header, and the dynamic tags used here.
const elf = { magic: 0x464c457f, programHeadersAt: 32, programHeaderBytes: 54, programHeaderCount: 56 }
const segment = { dynamic: 2, fileOffsetAt: 8, fileBytesAt: 32 }
const tag = { null: 0n, symbolic: 16n, bytes: 16 }

/** Returns a copy of a shared object in which a spare null entry of the dynamic section is `DT_SYMBOLIC`. No offset changes. */
export function markSymbolic(object) {
  const marked = Buffer.from(object)
  if (marked.readUInt32LE(0) !== elf.magic) throw new Error('not an ELF file')
  const { at, end } = dynamicSection(marked)
  for (let entry = at; entry + 2 * tag.bytes <= end; entry += tag.bytes) {
    const found = marked.readBigUInt64LE(entry)
    if (found === tag.symbolic) return marked
    if (found !== tag.null) continue
    if (marked.readBigUInt64LE(entry + tag.bytes) !== tag.null) break
    marked.writeBigUInt64LE(tag.symbolic, entry)
    return marked
  }
  throw new Error('no spare entry in the dynamic section')
}

function dynamicSection(object) {
  const first = Number(object.readBigUInt64LE(elf.programHeadersAt))
  const bytes = object.readUInt16LE(elf.programHeaderBytes)
  for (let i = 0; i < object.readUInt16LE(elf.programHeaderCount); i++) {
    const header = first + i * bytes
    if (object.readUInt32LE(header) !== segment.dynamic) continue
    const at = Number(object.readBigUInt64LE(header + segment.fileOffsetAt))
    return { at, end: at + Number(object.readBigUInt64LE(header + segment.fileBytesAt)) }
  }
  throw new Error('no dynamic section')
}
