/**
 * An index over serialized FileDescriptorProtos (google/protobuf/descriptor.proto), used to find the file that defines
 * a symbol and the extensions of a message. Only names, imports and extensions are parsed.
 */
import { Reader } from '../../../generated/runtime/reader.ts'

export interface DescriptorFile {
  readonly name: string
  readonly bytes: Buffer
  /** Names of the imported files. */
  readonly imports: readonly string[]
}

export class DescriptorIndex {
  readonly #files = new Map<string, DescriptorFile>()
  /** Keyed by fully qualified symbol name. */
  readonly #symbols = new Map<string, DescriptorFile>()
  /** Keyed by the full name of the extended message, then by field number. */
  readonly #extensions = new Map<string, Map<number, DescriptorFile>>()

  /** @param files base64-encoded descriptors, keyed by file name */
  constructor(files: Readonly<Record<string, string>>) {
    for (const [name, text] of Object.entries(files)) this.#add(name, Buffer.from(text, 'base64'))
  }

  file(name: string): DescriptorFile | undefined {
    return this.#files.get(name)
  }

  /** The file that defines a service, method, message, field, enum or enum value. */
  fileOf(symbol: string): DescriptorFile | undefined {
    return this.#symbols.get(symbol)
  }

  fileOfExtension(message: string, number: number): DescriptorFile | undefined {
    return this.#extensions.get(message)?.get(number)
  }

  /** Returns the numbers in ascending order, or undefined if the message is neither defined nor extended. */
  extensionNumbers(message: string): number[] | undefined {
    const numbers = this.#extensions.get(message)
    if (numbers !== undefined) return [...numbers.keys()].toSorted((a, b) => a - b)
    return this.#symbols.has(message) ? [] : undefined
  }

  #add(name: string, bytes: Buffer): void {
    const imports: string[] = []
    const file: DescriptorFile = { name, bytes, imports }
    this.#files.set(name, file)
    let scope = ''
    const define = (symbol: string): string => {
      const full = scope === '' ? symbol : `${scope}.${symbol}`
      this.#symbols.set(full, file)
      return full
    }
    const extension = (reader: Reader): void => {
      let fieldName = ''
      let extendee = ''
      let number = 0
      readNestedMessage(reader, {
        1: () => {
          fieldName = reader.utf8()
        },
        2: () => {
          extendee = reader.utf8()
        },
        3: () => {
          number = reader.int32()
        },
      })
      define(fieldName)
      const message = extendee.replace(/^\./, '')
      const known = this.#extensions.get(message) ?? new Map<number, DescriptorFile>()
      this.#extensions.set(message, known.set(number, file))
    }
    /** Reads a definition. Its name (field 1) comes first, and becomes the scope of the names nested in it. */
    const scoped = (reader: Reader, parts: Readonly<Record<number, () => void>>): void => {
      const outer = scope
      readNestedMessage(reader, {
        1: () => {
          scope = define(reader.utf8())
        },
        ...parts,
      })
      scope = outer
    }
    const named = (reader: Reader): void => scoped(reader, {})
    const message = (reader: Reader): void =>
      scoped(reader, {
        2: () => named(reader),
        3: () => message(reader),
        4: () => enumeration(reader),
        6: () => extension(reader),
        8: () => named(reader),
      })
    // Enum values are scoped as siblings of the enum, not as its children.
    const enumeration = (reader: Reader): void => {
      readNestedMessage(reader, { 1: () => define(reader.utf8()), 2: () => named(reader) })
    }
    const reader = new Reader(bytes, 0, bytes.length)
    readFields(reader, {
      2: () => {
        scope = reader.utf8()
      },
      3: () => imports.push(reader.utf8()),
      4: () => message(reader),
      5: () => enumeration(reader),
      6: () => scoped(reader, { 2: () => named(reader) }),
      7: () => extension(reader),
    })
  }
}

/** Reads a nested message. */
function readNestedMessage(reader: Reader, known: Readonly<Record<number, () => void>>): void {
  const outer = reader.enter()
  readFields(reader, known)
  reader.leave(outer)
}

function readFields(reader: Reader, known: Readonly<Record<number, () => void>>): void {
  while (reader.position < reader.end) {
    const tag = reader.tag()
    const readField = known[tag >>> 3]
    if (readField === undefined) reader.skip(tag, 'google.protobuf.FileDescriptorProto', {})
    else readField()
  }
}
