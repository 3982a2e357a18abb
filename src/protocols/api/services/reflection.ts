/**
 * gRPC server reflection, which lets tools such as grpcurl list the services and fetch their definitions. It reveals
 * nothing beyond the source code, so like the health service it needs no authentication.
 */

import { fileDescriptors } from '../../../generated/descriptors.ts'
import {
  type ServerReflectionRequest,
  type ServerReflectionResponseInit,
  ServerReflectionService,
} from '../../../generated/grpc/reflection/v1/reflection.ts'
import type { ServiceDefinition } from '../../../generated/runtime/service.ts'
import { Code } from '../../../rules/errors.ts'
import type { Handlers } from '../calls/service.ts'
import { type DescriptorFile, DescriptorIndex } from './descriptors.ts'

type ReflectionResult = NonNullable<ServerReflectionResponseInit['messageResponse']>

/** Built on first use, because most clients never use reflection. */
let descriptorIndex: DescriptorIndex | undefined

const { serverReflectionInfo } = ServerReflectionService.methods
const legacyName = 'grpc.reflection.v1alpha.ServerReflection'
const legacyPath = `/${legacyName}/${serverReflectionInfo.name}` as typeof serverReflectionInfo.path

/** The older version of the service, which has the same messages under another name. */
export const legacyReflectionService: ServiceDefinition & Pick<typeof ServerReflectionService, 'methods'> = {
  name: legacyName,
  methods: { serverReflectionInfo: { ...serverReflectionInfo, path: legacyPath } },
}

/** @param services returns the full names of the hosted services that have descriptors */
export function reflectionHandlers(services: () => readonly string[]): Handlers<typeof ServerReflectionService> {
  return {
    serverReflectionInfo(stream) {
      descriptorIndex ??= new DescriptorIndex(fileDescriptors)
      const reflection = new Reflection(descriptorIndex, services)
      stream.onDrain(() => stream.resume())
      stream.listen({
        onMessage: (request) => {
          const messageResponse = reflection.respond(request.messageRequest)
          if (!stream.write({ validHost: request.host, originalRequest: request, messageResponse })) stream.pause()
        },
        onHalfClose: () => stream.end(),
      })
    },
  }
}

/** Responds to the queries of one stream. */
class Reflection {
  readonly #index: DescriptorIndex
  readonly #services: () => readonly string[]
  /** Files already sent on this stream. They are sent again only if requested explicitly. */
  readonly #sentFiles = new Set<string>()

  constructor(index: DescriptorIndex, services: () => readonly string[]) {
    this.#index = index
    this.#services = services
  }

  respond(query: ServerReflectionRequest['messageRequest']): ReflectionResult {
    switch (query?.case) {
      case 'fileByFilename':
        return this.#files(this.#index.file(query.value), `proto: file ${query.value} not found`)
      case 'fileContainingSymbol':
        return this.#files(this.#index.fileOf(query.value), `proto: symbol ${query.value} not found`)
      case 'fileContainingExtension': {
        const { containingType, extensionNumber } = query.value
        const file = this.#index.fileOfExtension(containingType, extensionNumber)
        return this.#files(file, `proto: extension ${extensionNumber} of ${containingType} not found`)
      }
      case 'allExtensionNumbersOfType': {
        const extensionNumber = this.#index.extensionNumbers(query.value)
        if (extensionNumber === undefined) return failed(Code.NotFound, `proto: message ${query.value} not found`)
        return { case: 'allExtensionNumbersResponse', value: { baseTypeName: query.value, extensionNumber } }
      }
      case 'listServices': {
        const service = [...this.#services()].sort().map((name) => ({ name }))
        return { case: 'listServicesResponse', value: { service } }
      }
      case undefined:
        return failed(Code.InvalidArgument, 'the request is empty')
    }
  }

  /** Returns the file, followed by its transitive imports that this stream has not received yet. */
  #files(file: DescriptorFile | undefined, notFound: string): ReflectionResult {
    if (file === undefined) return failed(Code.NotFound, notFound)
    const chosen = new Set([file])
    for (const { imports } of chosen) {
      for (const name of imports) {
        const imported = this.#index.file(name)
        if (imported !== undefined && !this.#sentFiles.has(name)) chosen.add(imported)
      }
    }
    for (const { name } of chosen) this.#sentFiles.add(name)
    const fileDescriptorProto = [...chosen].map(({ bytes }) => bytes)
    return { case: 'fileDescriptorResponse', value: { fileDescriptorProto } }
  }
}

function failed(errorCode: Code, errorMessage: string): ReflectionResult {
  return { case: 'errorResponse', value: { errorCode, errorMessage } }
}
