// Made by `npm run generate -- proto` from proto/: do not edit.
import { type Codec, eagerLists, type JsonObject, type ListsToJson, toBuffer } from '../../../runtime/codec.ts'
import {
  fromBase64,
  fromInt32,
  fromList,
  fromObject,
  fromText,
  optional,
  pick,
  refuseSecond,
  toBase64,
} from '../../../runtime/json.ts'
import { type FieldNames, Reader } from '../../../runtime/reader.ts'
import type { ServiceDefinition } from '../../../runtime/service.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  keep,
  reserve,
  rewind,
  sizeBytes,
  sizeInt32,
  sizeUtf8,
  writeBytes,
  writeInt32,
  writeKept,
  writeUtf8,
} from '../../../runtime/writer.ts'

export interface ServerReflectionRequest {
  readonly host: string
  readonly messageRequest:
    | { readonly case: 'fileByFilename'; readonly value: string }
    | { readonly case: 'fileContainingSymbol'; readonly value: string }
    | { readonly case: 'fileContainingExtension'; readonly value: ExtensionRequest }
    | { readonly case: 'allExtensionNumbersOfType'; readonly value: string }
    | { readonly case: 'listServices'; readonly value: string }
    | undefined
}

/** To be encoded: what is missing has its default. */
export interface ServerReflectionRequestInit {
  readonly host?: string | undefined
  readonly messageRequest?:
    | { readonly case: 'fileByFilename'; readonly value: string }
    | { readonly case: 'fileContainingSymbol'; readonly value: string }
    | { readonly case: 'fileContainingExtension'; readonly value: ExtensionRequestInit }
    | { readonly case: 'allExtensionNumbersOfType'; readonly value: string }
    | { readonly case: 'listServices'; readonly value: string }
    | undefined
}

export const ServerReflectionRequest: Codec<ServerReflectionRequest, ServerReflectionRequestInit> = {
  typeName: 'grpc.reflection.v1.ServerReflectionRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeServerReflectionRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeServerReflectionRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeServerReflectionRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeServerReflectionRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeServerReflectionRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readServerReflectionRequest(new Reader(buffer, start, end))
  },
  create: createServerReflectionRequest,
  toJson: toJsonServerReflectionRequest,
  fromJson: (json) => fromJsonServerReflectionRequest(json),
}

export function sizeServerReflectionRequest(m: ServerReflectionRequestInit): number {
  let bytes = 0
  if (m.host !== undefined && m.host !== '') {
    bytes += 1 + sizeUtf8(m.host)
  }
  if (m.messageRequest !== undefined) {
    switch (m.messageRequest.case) {
      case 'fileByFilename': {
        bytes += 1 + sizeUtf8(m.messageRequest.value)
        break
      }
      case 'fileContainingSymbol': {
        bytes += 1 + sizeUtf8(m.messageRequest.value)
        break
      }
      case 'fileContainingExtension': {
        bytes += 1 + keep(reserve(), sizeExtensionRequest(m.messageRequest.value))
        break
      }
      case 'allExtensionNumbersOfType': {
        bytes += 1 + sizeUtf8(m.messageRequest.value)
        break
      }
      case 'listServices': {
        bytes += 1 + sizeUtf8(m.messageRequest.value)
        break
      }
    }
  }
  return bytes
}

export function writeServerReflectionRequest(m: ServerReflectionRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.host !== undefined && m.host !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.host)
  }
  if (m.messageRequest !== undefined) {
    switch (m.messageRequest.case) {
      case 'fileByFilename': {
        buffer[at++] = 26
        at = writeUtf8(buffer, at, m.messageRequest.value)
        break
      }
      case 'fileContainingSymbol': {
        buffer[at++] = 34
        at = writeUtf8(buffer, at, m.messageRequest.value)
        break
      }
      case 'fileContainingExtension': {
        buffer[at++] = 42
        at = writeKept(buffer, at)
        at = writeExtensionRequest(m.messageRequest.value, buffer, at)
        break
      }
      case 'allExtensionNumbersOfType': {
        buffer[at++] = 50
        at = writeUtf8(buffer, at, m.messageRequest.value)
        break
      }
      case 'listServices': {
        buffer[at++] = 58
        at = writeUtf8(buffer, at, m.messageRequest.value)
        break
      }
    }
  }
  return at
}

const fieldsOfServerReflectionRequest: FieldNames = {
  1: 'host',
  3: 'file_by_filename',
  4: 'file_containing_symbol',
  5: 'file_containing_extension',
  6: 'all_extension_numbers_of_type',
  7: 'list_services',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readServerReflectionRequest(r: Reader, earlier?: ServerReflectionRequest): ServerReflectionRequest {
  let host: string = ''
  let messageRequest: ServerReflectionRequest['messageRequest']
  if (earlier !== undefined) {
    host = earlier.host
    messageRequest = earlier.messageRequest
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        host = r.utf8()
        break
      case 26:
        messageRequest = { case: 'fileByFilename', value: r.utf8() }
        break
      case 34:
        messageRequest = { case: 'fileContainingSymbol', value: r.utf8() }
        break
      case 42: {
        const outer = r.enter()
        messageRequest = {
          case: 'fileContainingExtension',
          value: readExtensionRequest(
            r,
            messageRequest?.case === 'fileContainingExtension' ? messageRequest.value : undefined,
          ),
        }
        r.leave(outer)
        break
      }
      case 50:
        messageRequest = { case: 'allExtensionNumbersOfType', value: r.utf8() }
        break
      case 58:
        messageRequest = { case: 'listServices', value: r.utf8() }
        break
      default:
        r.skip(tag, 'grpc.reflection.v1.ServerReflectionRequest', fieldsOfServerReflectionRequest)
    }
  }
  return { host, messageRequest }
}

export function createServerReflectionRequest(init?: ServerReflectionRequestInit): ServerReflectionRequest {
  return {
    host: init?.host ?? '',
    messageRequest: createServerReflectionRequestCase(init?.messageRequest),
  }
}

function createServerReflectionRequestCase(
  init: ServerReflectionRequestInit['messageRequest'],
): ServerReflectionRequest['messageRequest'] {
  if (init === undefined) return undefined
  switch (init.case) {
    case 'fileByFilename':
      return { case: 'fileByFilename', value: init.value }
    case 'fileContainingSymbol':
      return { case: 'fileContainingSymbol', value: init.value }
    case 'fileContainingExtension':
      return { case: 'fileContainingExtension', value: createExtensionRequest(init.value) }
    case 'allExtensionNumbersOfType':
      return { case: 'allExtensionNumbersOfType', value: init.value }
    case 'listServices':
      return { case: 'listServices', value: init.value }
  }
}

export function toJsonServerReflectionRequest(
  m: ServerReflectionRequestInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.host !== undefined && m.host !== '') json['host'] = m.host
  if (m.messageRequest !== undefined) {
    switch (m.messageRequest.case) {
      case 'fileByFilename':
        json['file_by_filename'] = m.messageRequest.value
        break
      case 'fileContainingSymbol':
        json['file_containing_symbol'] = m.messageRequest.value
        break
      case 'fileContainingExtension':
        json['file_containing_extension'] = toJsonExtensionRequest(m.messageRequest.value, lists)
        break
      case 'allExtensionNumbersOfType':
        json['all_extension_numbers_of_type'] = m.messageRequest.value
        break
      case 'listServices':
        json['list_services'] = m.messageRequest.value
        break
    }
  }
  return json
}

export function fromJsonServerReflectionRequest(json: unknown, depth = 0): ServerReflectionRequest {
  const from = fromObject(json, 'grpc.reflection.v1.ServerReflectionRequest', depth)
  let messageRequest: ServerReflectionRequest['messageRequest']
  const json3 = pick(from, 'file_by_filename', 'fileByFilename')
  if (json3 !== undefined) {
    refuseSecond(messageRequest, 'grpc.reflection.v1.ServerReflectionRequest.file_by_filename')
    messageRequest = {
      case: 'fileByFilename',
      value: fromText(json3, 'grpc.reflection.v1.ServerReflectionRequest.file_by_filename'),
    }
  }
  const json4 = pick(from, 'file_containing_symbol', 'fileContainingSymbol')
  if (json4 !== undefined) {
    refuseSecond(messageRequest, 'grpc.reflection.v1.ServerReflectionRequest.file_containing_symbol')
    messageRequest = {
      case: 'fileContainingSymbol',
      value: fromText(json4, 'grpc.reflection.v1.ServerReflectionRequest.file_containing_symbol'),
    }
  }
  const json5 = pick(from, 'file_containing_extension', 'fileContainingExtension')
  if (json5 !== undefined) {
    refuseSecond(messageRequest, 'grpc.reflection.v1.ServerReflectionRequest.file_containing_extension')
    messageRequest = { case: 'fileContainingExtension', value: fromJsonExtensionRequest(json5, depth + 1) }
  }
  const json6 = pick(from, 'all_extension_numbers_of_type', 'allExtensionNumbersOfType')
  if (json6 !== undefined) {
    refuseSecond(messageRequest, 'grpc.reflection.v1.ServerReflectionRequest.all_extension_numbers_of_type')
    messageRequest = {
      case: 'allExtensionNumbersOfType',
      value: fromText(json6, 'grpc.reflection.v1.ServerReflectionRequest.all_extension_numbers_of_type'),
    }
  }
  const json7 = pick(from, 'list_services', 'listServices')
  if (json7 !== undefined) {
    refuseSecond(messageRequest, 'grpc.reflection.v1.ServerReflectionRequest.list_services')
    messageRequest = {
      case: 'listServices',
      value: fromText(json7, 'grpc.reflection.v1.ServerReflectionRequest.list_services'),
    }
  }
  return {
    host: fromText(pick(from, 'host', 'host'), 'grpc.reflection.v1.ServerReflectionRequest.host'),
    messageRequest,
  }
}

export interface ExtensionRequest {
  readonly containingType: string
  readonly extensionNumber: number
}

/** To be encoded: what is missing has its default. */
export interface ExtensionRequestInit {
  readonly containingType?: string | undefined
  readonly extensionNumber?: number | undefined
}

export const ExtensionRequest: Codec<ExtensionRequest, ExtensionRequestInit> = {
  typeName: 'grpc.reflection.v1.ExtensionRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeExtensionRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeExtensionRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeExtensionRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeExtensionRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeExtensionRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readExtensionRequest(new Reader(buffer, start, end))
  },
  create: createExtensionRequest,
  toJson: toJsonExtensionRequest,
  fromJson: (json) => fromJsonExtensionRequest(json),
}

export function sizeExtensionRequest(m: ExtensionRequestInit): number {
  let bytes = 0
  if (m.containingType !== undefined && m.containingType !== '') {
    bytes += 1 + sizeUtf8(m.containingType)
  }
  if (m.extensionNumber !== undefined && m.extensionNumber !== 0) {
    bytes += 1 + sizeInt32(m.extensionNumber)
  }
  return bytes
}

export function writeExtensionRequest(m: ExtensionRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.containingType !== undefined && m.containingType !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.containingType)
  }
  if (m.extensionNumber !== undefined && m.extensionNumber !== 0) {
    buffer[at++] = 16
    at = writeInt32(buffer, at, m.extensionNumber)
  }
  return at
}

const fieldsOfExtensionRequest: FieldNames = { 1: 'containing_type', 2: 'extension_number' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readExtensionRequest(r: Reader, earlier?: ExtensionRequest): ExtensionRequest {
  let containingType: string = ''
  let extensionNumber: number = 0
  if (earlier !== undefined) {
    containingType = earlier.containingType
    extensionNumber = earlier.extensionNumber
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        containingType = r.utf8()
        break
      case 16:
        extensionNumber = r.int32()
        break
      default:
        r.skip(tag, 'grpc.reflection.v1.ExtensionRequest', fieldsOfExtensionRequest)
    }
  }
  return { containingType, extensionNumber }
}

export function createExtensionRequest(init?: ExtensionRequestInit): ExtensionRequest {
  return {
    containingType: init?.containingType ?? '',
    extensionNumber: init?.extensionNumber ?? 0,
  }
}

export function toJsonExtensionRequest(m: ExtensionRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.containingType !== undefined && m.containingType !== '') json['containing_type'] = m.containingType
  if (m.extensionNumber !== undefined && m.extensionNumber !== 0) json['extension_number'] = m.extensionNumber
  return json
}

export function fromJsonExtensionRequest(json: unknown, depth = 0): ExtensionRequest {
  const from = fromObject(json, 'grpc.reflection.v1.ExtensionRequest', depth)

  return {
    containingType: fromText(
      pick(from, 'containing_type', 'containingType'),
      'grpc.reflection.v1.ExtensionRequest.containing_type',
    ),
    extensionNumber: fromInt32(
      pick(from, 'extension_number', 'extensionNumber'),
      'grpc.reflection.v1.ExtensionRequest.extension_number',
    ),
  }
}

export interface ServerReflectionResponse {
  readonly validHost: string
  readonly originalRequest: ServerReflectionRequest | undefined
  readonly messageResponse:
    | { readonly case: 'fileDescriptorResponse'; readonly value: FileDescriptorResponse }
    | { readonly case: 'allExtensionNumbersResponse'; readonly value: ExtensionNumberResponse }
    | { readonly case: 'listServicesResponse'; readonly value: ListServiceResponse }
    | { readonly case: 'errorResponse'; readonly value: ErrorResponse }
    | undefined
}

/** To be encoded: what is missing has its default. */
export interface ServerReflectionResponseInit {
  readonly validHost?: string | undefined
  readonly originalRequest?: ServerReflectionRequestInit | undefined
  readonly messageResponse?:
    | { readonly case: 'fileDescriptorResponse'; readonly value: FileDescriptorResponseInit }
    | { readonly case: 'allExtensionNumbersResponse'; readonly value: ExtensionNumberResponseInit }
    | { readonly case: 'listServicesResponse'; readonly value: ListServiceResponseInit }
    | { readonly case: 'errorResponse'; readonly value: ErrorResponseInit }
    | undefined
}

export const ServerReflectionResponse: Codec<ServerReflectionResponse, ServerReflectionResponseInit> = {
  typeName: 'grpc.reflection.v1.ServerReflectionResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeServerReflectionResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeServerReflectionResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeServerReflectionResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeServerReflectionResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeServerReflectionResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readServerReflectionResponse(new Reader(buffer, start, end))
  },
  create: createServerReflectionResponse,
  toJson: toJsonServerReflectionResponse,
  fromJson: (json) => fromJsonServerReflectionResponse(json),
}

export function sizeServerReflectionResponse(m: ServerReflectionResponseInit): number {
  let bytes = 0
  if (m.validHost !== undefined && m.validHost !== '') {
    bytes += 1 + sizeUtf8(m.validHost)
  }
  if (m.originalRequest !== undefined) {
    bytes += 1 + keep(reserve(), sizeServerReflectionRequest(m.originalRequest))
  }
  if (m.messageResponse !== undefined) {
    switch (m.messageResponse.case) {
      case 'fileDescriptorResponse': {
        bytes += 1 + keep(reserve(), sizeFileDescriptorResponse(m.messageResponse.value))
        break
      }
      case 'allExtensionNumbersResponse': {
        bytes += 1 + keep(reserve(), sizeExtensionNumberResponse(m.messageResponse.value))
        break
      }
      case 'listServicesResponse': {
        bytes += 1 + keep(reserve(), sizeListServiceResponse(m.messageResponse.value))
        break
      }
      case 'errorResponse': {
        bytes += 1 + keep(reserve(), sizeErrorResponse(m.messageResponse.value))
        break
      }
    }
  }
  return bytes
}

export function writeServerReflectionResponse(m: ServerReflectionResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.validHost !== undefined && m.validHost !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.validHost)
  }
  if (m.originalRequest !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeServerReflectionRequest(m.originalRequest, buffer, at)
  }
  if (m.messageResponse !== undefined) {
    switch (m.messageResponse.case) {
      case 'fileDescriptorResponse': {
        buffer[at++] = 34
        at = writeKept(buffer, at)
        at = writeFileDescriptorResponse(m.messageResponse.value, buffer, at)
        break
      }
      case 'allExtensionNumbersResponse': {
        buffer[at++] = 42
        at = writeKept(buffer, at)
        at = writeExtensionNumberResponse(m.messageResponse.value, buffer, at)
        break
      }
      case 'listServicesResponse': {
        buffer[at++] = 50
        at = writeKept(buffer, at)
        at = writeListServiceResponse(m.messageResponse.value, buffer, at)
        break
      }
      case 'errorResponse': {
        buffer[at++] = 58
        at = writeKept(buffer, at)
        at = writeErrorResponse(m.messageResponse.value, buffer, at)
        break
      }
    }
  }
  return at
}

const fieldsOfServerReflectionResponse: FieldNames = {
  1: 'valid_host',
  2: 'original_request',
  4: 'file_descriptor_response',
  5: 'all_extension_numbers_response',
  6: 'list_services_response',
  7: 'error_response',
}

export function readServerReflectionResponse(r: Reader): ServerReflectionResponse {
  let validHost: string = ''
  let originalRequest: ServerReflectionRequest | undefined
  let messageResponse: ServerReflectionResponse['messageResponse']

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        validHost = r.utf8()
        break
      case 18: {
        const outer = r.enter()
        originalRequest = readServerReflectionRequest(r, originalRequest)
        r.leave(outer)
        break
      }
      case 34: {
        const outer = r.enter()
        messageResponse = {
          case: 'fileDescriptorResponse',
          value: readFileDescriptorResponse(
            r,
            messageResponse?.case === 'fileDescriptorResponse' ? messageResponse.value : undefined,
          ),
        }
        r.leave(outer)
        break
      }
      case 42: {
        const outer = r.enter()
        messageResponse = {
          case: 'allExtensionNumbersResponse',
          value: readExtensionNumberResponse(
            r,
            messageResponse?.case === 'allExtensionNumbersResponse' ? messageResponse.value : undefined,
          ),
        }
        r.leave(outer)
        break
      }
      case 50: {
        const outer = r.enter()
        messageResponse = {
          case: 'listServicesResponse',
          value: readListServiceResponse(
            r,
            messageResponse?.case === 'listServicesResponse' ? messageResponse.value : undefined,
          ),
        }
        r.leave(outer)
        break
      }
      case 58: {
        const outer = r.enter()
        messageResponse = {
          case: 'errorResponse',
          value: readErrorResponse(r, messageResponse?.case === 'errorResponse' ? messageResponse.value : undefined),
        }
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'grpc.reflection.v1.ServerReflectionResponse', fieldsOfServerReflectionResponse)
    }
  }
  return { validHost, originalRequest, messageResponse }
}

export function createServerReflectionResponse(init?: ServerReflectionResponseInit): ServerReflectionResponse {
  return {
    validHost: init?.validHost ?? '',
    originalRequest:
      init?.originalRequest === undefined ? undefined : createServerReflectionRequest(init.originalRequest),
    messageResponse: createServerReflectionResponseCase(init?.messageResponse),
  }
}

function createServerReflectionResponseCase(
  init: ServerReflectionResponseInit['messageResponse'],
): ServerReflectionResponse['messageResponse'] {
  if (init === undefined) return undefined
  switch (init.case) {
    case 'fileDescriptorResponse':
      return { case: 'fileDescriptorResponse', value: createFileDescriptorResponse(init.value) }
    case 'allExtensionNumbersResponse':
      return { case: 'allExtensionNumbersResponse', value: createExtensionNumberResponse(init.value) }
    case 'listServicesResponse':
      return { case: 'listServicesResponse', value: createListServiceResponse(init.value) }
    case 'errorResponse':
      return { case: 'errorResponse', value: createErrorResponse(init.value) }
  }
}

export function toJsonServerReflectionResponse(
  m: ServerReflectionResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.validHost !== undefined && m.validHost !== '') json['valid_host'] = m.validHost
  if (m.originalRequest !== undefined)
    json['original_request'] = toJsonServerReflectionRequest(m.originalRequest, lists)
  if (m.messageResponse !== undefined) {
    switch (m.messageResponse.case) {
      case 'fileDescriptorResponse':
        json['file_descriptor_response'] = toJsonFileDescriptorResponse(m.messageResponse.value, lists)
        break
      case 'allExtensionNumbersResponse':
        json['all_extension_numbers_response'] = toJsonExtensionNumberResponse(m.messageResponse.value, lists)
        break
      case 'listServicesResponse':
        json['list_services_response'] = toJsonListServiceResponse(m.messageResponse.value, lists)
        break
      case 'errorResponse':
        json['error_response'] = toJsonErrorResponse(m.messageResponse.value, lists)
        break
    }
  }
  return json
}

export function fromJsonServerReflectionResponse(json: unknown, depth = 0): ServerReflectionResponse {
  const from = fromObject(json, 'grpc.reflection.v1.ServerReflectionResponse', depth)
  let messageResponse: ServerReflectionResponse['messageResponse']
  const json4 = pick(from, 'file_descriptor_response', 'fileDescriptorResponse')
  if (json4 !== undefined) {
    refuseSecond(messageResponse, 'grpc.reflection.v1.ServerReflectionResponse.file_descriptor_response')
    messageResponse = { case: 'fileDescriptorResponse', value: fromJsonFileDescriptorResponse(json4, depth + 1) }
  }
  const json5 = pick(from, 'all_extension_numbers_response', 'allExtensionNumbersResponse')
  if (json5 !== undefined) {
    refuseSecond(messageResponse, 'grpc.reflection.v1.ServerReflectionResponse.all_extension_numbers_response')
    messageResponse = { case: 'allExtensionNumbersResponse', value: fromJsonExtensionNumberResponse(json5, depth + 1) }
  }
  const json6 = pick(from, 'list_services_response', 'listServicesResponse')
  if (json6 !== undefined) {
    refuseSecond(messageResponse, 'grpc.reflection.v1.ServerReflectionResponse.list_services_response')
    messageResponse = { case: 'listServicesResponse', value: fromJsonListServiceResponse(json6, depth + 1) }
  }
  const json7 = pick(from, 'error_response', 'errorResponse')
  if (json7 !== undefined) {
    refuseSecond(messageResponse, 'grpc.reflection.v1.ServerReflectionResponse.error_response')
    messageResponse = { case: 'errorResponse', value: fromJsonErrorResponse(json7, depth + 1) }
  }
  return {
    validHost: fromText(
      pick(from, 'valid_host', 'validHost'),
      'grpc.reflection.v1.ServerReflectionResponse.valid_host',
    ),
    originalRequest: optional(pick(from, 'original_request', 'originalRequest'), (value) =>
      fromJsonServerReflectionRequest(value, depth + 1),
    ),
    messageResponse,
  }
}

export interface FileDescriptorResponse {
  /** Serialized google.protobuf.FileDescriptorProto of the requested file and its imports. No file is sent twice on a stream. */
  readonly fileDescriptorProto: readonly Buffer[]
}

/** To be encoded: what is missing has its default. */
export interface FileDescriptorResponseInit {
  readonly fileDescriptorProto?: readonly Uint8Array[] | undefined
}

export const FileDescriptorResponse: Codec<FileDescriptorResponse, FileDescriptorResponseInit> = {
  typeName: 'grpc.reflection.v1.FileDescriptorResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeFileDescriptorResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeFileDescriptorResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeFileDescriptorResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeFileDescriptorResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeFileDescriptorResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readFileDescriptorResponse(new Reader(buffer, start, end))
  },
  create: createFileDescriptorResponse,
  toJson: toJsonFileDescriptorResponse,
  fromJson: (json) => fromJsonFileDescriptorResponse(json),
}

export function sizeFileDescriptorResponse(m: FileDescriptorResponseInit): number {
  let bytes = 0
  if (m.fileDescriptorProto !== undefined) {
    for (const item of m.fileDescriptorProto) {
      bytes += 1 + sizeBytes(item)
    }
  }
  return bytes
}

export function writeFileDescriptorResponse(m: FileDescriptorResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.fileDescriptorProto !== undefined) {
    for (const item of m.fileDescriptorProto) {
      buffer[at++] = 10
      at = writeBytes(buffer, at, item)
    }
  }
  return at
}

const fieldsOfFileDescriptorResponse: FieldNames = { 1: 'file_descriptor_proto' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readFileDescriptorResponse(r: Reader, earlier?: FileDescriptorResponse): FileDescriptorResponse {
  const fileDescriptorProto: Buffer[] = earlier === undefined ? [] : (earlier.fileDescriptorProto as Buffer[])

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        fileDescriptorProto.push(r.bytes())
        break
      default:
        r.skip(tag, 'grpc.reflection.v1.FileDescriptorResponse', fieldsOfFileDescriptorResponse)
    }
  }
  return { fileDescriptorProto }
}

export function createFileDescriptorResponse(init?: FileDescriptorResponseInit): FileDescriptorResponse {
  return {
    fileDescriptorProto: (init?.fileDescriptorProto ?? []).map((item) => toBuffer(item)),
  }
}

export function toJsonFileDescriptorResponse(m: FileDescriptorResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.fileDescriptorProto !== undefined && m.fileDescriptorProto.length > 0)
    json['file_descriptor_proto'] = m.fileDescriptorProto.map((item) => toBase64(item))
  return json
}

export function fromJsonFileDescriptorResponse(json: unknown, depth = 0): FileDescriptorResponse {
  const from = fromObject(json, 'grpc.reflection.v1.FileDescriptorResponse', depth)

  return {
    fileDescriptorProto: fromList(
      pick(from, 'file_descriptor_proto', 'fileDescriptorProto'),
      'grpc.reflection.v1.FileDescriptorResponse.file_descriptor_proto',
      fromBase64,
    ),
  }
}

export interface ExtensionNumberResponse {
  readonly baseTypeName: string
  readonly extensionNumber: readonly number[]
}

/** To be encoded: what is missing has its default. */
export interface ExtensionNumberResponseInit {
  readonly baseTypeName?: string | undefined
  readonly extensionNumber?: readonly number[] | undefined
}

export const ExtensionNumberResponse: Codec<ExtensionNumberResponse, ExtensionNumberResponseInit> = {
  typeName: 'grpc.reflection.v1.ExtensionNumberResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeExtensionNumberResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeExtensionNumberResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeExtensionNumberResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeExtensionNumberResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeExtensionNumberResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readExtensionNumberResponse(new Reader(buffer, start, end))
  },
  create: createExtensionNumberResponse,
  toJson: toJsonExtensionNumberResponse,
  fromJson: (json) => fromJsonExtensionNumberResponse(json),
}

export function sizeExtensionNumberResponse(m: ExtensionNumberResponseInit): number {
  let bytes = 0
  if (m.baseTypeName !== undefined && m.baseTypeName !== '') {
    bytes += 1 + sizeUtf8(m.baseTypeName)
  }
  if (m.extensionNumber !== undefined && m.extensionNumber.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.extensionNumber) packed += sizeInt32(item)
    bytes += 1 + keep(place, packed)
  }
  return bytes
}

export function writeExtensionNumberResponse(m: ExtensionNumberResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.baseTypeName !== undefined && m.baseTypeName !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.baseTypeName)
  }
  if (m.extensionNumber !== undefined && m.extensionNumber.length > 0) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    for (const item of m.extensionNumber) at = writeInt32(buffer, at, item)
  }
  return at
}

const fieldsOfExtensionNumberResponse: FieldNames = { 1: 'base_type_name', 2: 'extension_number' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readExtensionNumberResponse(r: Reader, earlier?: ExtensionNumberResponse): ExtensionNumberResponse {
  let baseTypeName: string = ''
  const extensionNumber: number[] = earlier === undefined ? [] : (earlier.extensionNumber as number[])
  if (earlier !== undefined) {
    baseTypeName = earlier.baseTypeName
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        baseTypeName = r.utf8()
        break
      case 16:
        extensionNumber.push(r.int32())
        break
      case 18: {
        const outer = r.enter()
        while (r.position < r.end) extensionNumber.push(r.int32())
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'grpc.reflection.v1.ExtensionNumberResponse', fieldsOfExtensionNumberResponse)
    }
  }
  return { baseTypeName, extensionNumber }
}

export function createExtensionNumberResponse(init?: ExtensionNumberResponseInit): ExtensionNumberResponse {
  return {
    baseTypeName: init?.baseTypeName ?? '',
    extensionNumber: [...(init?.extensionNumber ?? [])],
  }
}

export function toJsonExtensionNumberResponse(m: ExtensionNumberResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.baseTypeName !== undefined && m.baseTypeName !== '') json['base_type_name'] = m.baseTypeName
  if (m.extensionNumber !== undefined && m.extensionNumber.length > 0)
    json['extension_number'] = m.extensionNumber.map((item) => item)
  return json
}

export function fromJsonExtensionNumberResponse(json: unknown, depth = 0): ExtensionNumberResponse {
  const from = fromObject(json, 'grpc.reflection.v1.ExtensionNumberResponse', depth)

  return {
    baseTypeName: fromText(
      pick(from, 'base_type_name', 'baseTypeName'),
      'grpc.reflection.v1.ExtensionNumberResponse.base_type_name',
    ),
    extensionNumber: fromList(
      pick(from, 'extension_number', 'extensionNumber'),
      'grpc.reflection.v1.ExtensionNumberResponse.extension_number',
      fromInt32,
    ),
  }
}

export interface ListServiceResponse {
  readonly service: readonly ServiceResponse[]
}

/** To be encoded: what is missing has its default. */
export interface ListServiceResponseInit {
  readonly service?: readonly ServiceResponseInit[] | undefined
}

export const ListServiceResponse: Codec<ListServiceResponse, ListServiceResponseInit> = {
  typeName: 'grpc.reflection.v1.ListServiceResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeListServiceResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeListServiceResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeListServiceResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeListServiceResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeListServiceResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readListServiceResponse(new Reader(buffer, start, end))
  },
  create: createListServiceResponse,
  toJson: toJsonListServiceResponse,
  fromJson: (json) => fromJsonListServiceResponse(json),
}

export function sizeListServiceResponse(m: ListServiceResponseInit): number {
  let bytes = 0
  if (m.service !== undefined) {
    for (const item of m.service) {
      bytes += 1 + keep(reserve(), sizeServiceResponse(item))
    }
  }
  return bytes
}

export function writeListServiceResponse(m: ListServiceResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.service !== undefined) {
    for (const item of m.service) {
      buffer[at++] = 10
      at = writeKept(buffer, at)
      at = writeServiceResponse(item, buffer, at)
    }
  }
  return at
}

const fieldsOfListServiceResponse: FieldNames = { 1: 'service' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readListServiceResponse(r: Reader, earlier?: ListServiceResponse): ListServiceResponse {
  const service: ServiceResponse[] = earlier === undefined ? [] : (earlier.service as ServiceResponse[])

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        service.push(readServiceResponse(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'grpc.reflection.v1.ListServiceResponse', fieldsOfListServiceResponse)
    }
  }
  return { service }
}

export function createListServiceResponse(init?: ListServiceResponseInit): ListServiceResponse {
  return {
    service: init?.service?.map((item) => createServiceResponse(item)) ?? [],
  }
}

export function toJsonListServiceResponse(m: ListServiceResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.service !== undefined && m.service.length > 0)
    json['service'] = lists(m.service, (item) => toJsonServiceResponse(item, lists))
  return json
}

export function fromJsonListServiceResponse(json: unknown, depth = 0): ListServiceResponse {
  const from = fromObject(json, 'grpc.reflection.v1.ListServiceResponse', depth)

  return {
    service: fromList(pick(from, 'service', 'service'), 'grpc.reflection.v1.ListServiceResponse.service', (item) =>
      fromJsonServiceResponse(item, depth + 1),
    ),
  }
}

export interface ServiceResponse {
  readonly name: string
}

/** To be encoded: what is missing has its default. */
export interface ServiceResponseInit {
  readonly name?: string | undefined
}

export const ServiceResponse: Codec<ServiceResponse, ServiceResponseInit> = {
  typeName: 'grpc.reflection.v1.ServiceResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeServiceResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeServiceResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeServiceResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeServiceResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeServiceResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readServiceResponse(new Reader(buffer, start, end))
  },
  create: createServiceResponse,
  toJson: toJsonServiceResponse,
  fromJson: (json) => fromJsonServiceResponse(json),
}

export function sizeServiceResponse(m: ServiceResponseInit): number {
  let bytes = 0
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  return bytes
}

export function writeServiceResponse(m: ServiceResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.name)
  }
  return at
}

const fieldsOfServiceResponse: FieldNames = { 1: 'name' }

export function readServiceResponse(r: Reader): ServiceResponse {
  let name: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        name = r.utf8()
        break
      default:
        r.skip(tag, 'grpc.reflection.v1.ServiceResponse', fieldsOfServiceResponse)
    }
  }
  return { name }
}

export function createServiceResponse(init?: ServiceResponseInit): ServiceResponse {
  return {
    name: init?.name ?? '',
  }
}

export function toJsonServiceResponse(m: ServiceResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  return json
}

export function fromJsonServiceResponse(json: unknown, depth = 0): ServiceResponse {
  const from = fromObject(json, 'grpc.reflection.v1.ServiceResponse', depth)

  return {
    name: fromText(pick(from, 'name', 'name'), 'grpc.reflection.v1.ServiceResponse.name'),
  }
}

export interface ErrorResponse {
  /** A gRPC status code. */
  readonly errorCode: number
  readonly errorMessage: string
}

/** To be encoded: what is missing has its default. */
export interface ErrorResponseInit {
  readonly errorCode?: number | undefined
  readonly errorMessage?: string | undefined
}

export const ErrorResponse: Codec<ErrorResponse, ErrorResponseInit> = {
  typeName: 'grpc.reflection.v1.ErrorResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeErrorResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeErrorResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeErrorResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeErrorResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeErrorResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readErrorResponse(new Reader(buffer, start, end))
  },
  create: createErrorResponse,
  toJson: toJsonErrorResponse,
  fromJson: (json) => fromJsonErrorResponse(json),
}

export function sizeErrorResponse(m: ErrorResponseInit): number {
  let bytes = 0
  if (m.errorCode !== undefined && m.errorCode !== 0) {
    bytes += 1 + sizeInt32(m.errorCode)
  }
  if (m.errorMessage !== undefined && m.errorMessage !== '') {
    bytes += 1 + sizeUtf8(m.errorMessage)
  }
  return bytes
}

export function writeErrorResponse(m: ErrorResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.errorCode !== undefined && m.errorCode !== 0) {
    buffer[at++] = 8
    at = writeInt32(buffer, at, m.errorCode)
  }
  if (m.errorMessage !== undefined && m.errorMessage !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.errorMessage)
  }
  return at
}

const fieldsOfErrorResponse: FieldNames = { 1: 'error_code', 2: 'error_message' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readErrorResponse(r: Reader, earlier?: ErrorResponse): ErrorResponse {
  let errorCode: number = 0
  let errorMessage: string = ''
  if (earlier !== undefined) {
    errorCode = earlier.errorCode
    errorMessage = earlier.errorMessage
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        errorCode = r.int32()
        break
      case 18:
        errorMessage = r.utf8()
        break
      default:
        r.skip(tag, 'grpc.reflection.v1.ErrorResponse', fieldsOfErrorResponse)
    }
  }
  return { errorCode, errorMessage }
}

export function createErrorResponse(init?: ErrorResponseInit): ErrorResponse {
  return {
    errorCode: init?.errorCode ?? 0,
    errorMessage: init?.errorMessage ?? '',
  }
}

export function toJsonErrorResponse(m: ErrorResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.errorCode !== undefined && m.errorCode !== 0) json['error_code'] = m.errorCode
  if (m.errorMessage !== undefined && m.errorMessage !== '') json['error_message'] = m.errorMessage
  return json
}

export function fromJsonErrorResponse(json: unknown, depth = 0): ErrorResponse {
  const from = fromObject(json, 'grpc.reflection.v1.ErrorResponse', depth)

  return {
    errorCode: fromInt32(pick(from, 'error_code', 'errorCode'), 'grpc.reflection.v1.ErrorResponse.error_code'),
    errorMessage: fromText(
      pick(from, 'error_message', 'errorMessage'),
      'grpc.reflection.v1.ErrorResponse.error_message',
    ),
  }
}

/** gRPC server reflection: lists the server's services and returns their definitions. */
export const ServerReflectionService = {
  name: 'grpc.reflection.v1.ServerReflection',
  methods: {
    serverReflectionInfo: {
      name: 'ServerReflectionInfo',
      path: '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
      requestStream: true,
      responseStream: true,
      request: ServerReflectionRequest,
      response: ServerReflectionResponse,
      rest: [],
    },
  },
} as const satisfies ServiceDefinition
