import assert from 'node:assert/strict'
import test from 'node:test'
import { fromBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import { FakeStream, FakeTimers, fakeMemberPort, noopObserver } from '../../../../test/support/fakes/api.ts'
import { fileDescriptors } from '../../../generated/descriptors.ts'
import type {
  ServerReflectionRequest,
  ServerReflectionResponseInit,
} from '../../../generated/grpc/reflection/v1/reflection.ts'
import { createServices } from '../services.ts'
import { DescriptorIndex } from './descriptors.ts'

type Asked = ServerReflectionRequest['messageRequest']

function reflect(version: 'v1' | 'v1alpha' = 'v1', isLearner = false) {
  const services = createServices(fakeMemberPort({ isLearner }), { timers: new FakeTimers(), observer: noopObserver })
  const service = services.hosted.find(({ name }) => name === `grpc.reflection.${version}.ServerReflection`)
  const method = service?.methods[0]
  assert.ok(method?.kind === 'bidi')
  const stream = new FakeStream<ServerReflectionRequest, ServerReflectionResponseInit>()
  method.handle(stream as FakeStream<unknown, unknown>)
  const ask = (messageRequest: Asked) => {
    stream.send({ host: 'h', messageRequest })
    return stream.written.at(-1)?.messageResponse
  }
  /** Returns the names of the files in the response. */
  const files = (messageRequest: Asked): string[] => {
    const answer = ask(messageRequest)
    assert.equal(answer?.case, 'fileDescriptorResponse')
    const bytes = answer?.case === 'fileDescriptorResponse' ? (answer.value.fileDescriptorProto ?? []) : []
    return bytes.map((one) => fromBinary(FileDescriptorProtoSchema, one).name)
  }
  return { ask, files, stream }
}

for (const version of ['v1', 'v1alpha'] as const) {
  test(`reflection ${version}: lists services sorted by name, even on a learner`, () => {
    const { ask, stream } = reflect(version, true)
    const answer = ask({ case: 'listServices', value: '' })
    assert.deepEqual(answer?.case === 'listServicesResponse' && answer.value.service?.map(({ name }) => name), [
      'etcdserverpb.Auth',
      'etcdserverpb.Cluster',
      'etcdserverpb.KV',
      'etcdserverpb.Lease',
      'etcdserverpb.Maintenance',
      'etcdserverpb.Watch',
      'grpc.health.v1.Health',
      'grpc.reflection.v1.ServerReflection',
      'keelson.explorer.Explorer',
      'keelson.quota.Quotas',
      'v3electionpb.Election',
      'v3lockpb.Lock',
    ])
    assert.equal(stream.written[0]?.validHost, 'h')
    stream.listener?.onHalfClose()
    assert.equal(stream.failure, undefined)
    assert.ok(stream.ended)
  })
}

test('a file is sent with its imports, except those already sent on the stream', () => {
  const { files } = reflect()
  const first = files({ case: 'fileContainingSymbol', value: 'mvccpb.KeyValue' })
  assert.deepEqual(first, ['mvccpb/kv.proto', 'keelson/options.proto', 'google/protobuf/descriptor.proto'])
  const second = files({ case: 'fileContainingSymbol', value: 'etcdserverpb.KV.Put' })
  assert.deepEqual(second, ['etcdserverpb/kv.proto', 'etcdserverpb/header.proto'])
  assert.deepEqual(files({ case: 'fileByFilename', value: 'mvccpb/kv.proto' }), ['mvccpb/kv.proto'])
})

test('extensions are found by the message that they extend', () => {
  const { ask, files } = reflect()
  const extended = 'google.protobuf.MethodOptions'
  const answer = ask({ case: 'allExtensionNumbersOfType', value: extended })
  const numbers = answer?.case === 'allExtensionNumbersResponse' ? answer.value.extensionNumber : undefined
  assert.ok(numbers !== undefined && numbers.length > 0)
  const asked = { containingType: extended, extensionNumber: numbers[0] ?? 0 }
  assert.equal(files({ case: 'fileContainingExtension', value: asked })[0], 'keelson/options.proto')
  const none = ask({ case: 'allExtensionNumbersOfType', value: 'mvccpb.KeyValue' })
  assert.deepEqual(none?.case === 'allExtensionNumbersResponse' && none.value.extensionNumber, [])
})

const wrongRows: readonly Asked[] = [
  { case: 'fileByFilename', value: 'none.proto' },
  { case: 'fileContainingSymbol', value: 'etcdserverpb' },
  { case: 'fileContainingSymbol', value: '' },
  { case: 'fileContainingExtension', value: { containingType: 'mvccpb.KeyValue', extensionNumber: 1 } },
  { case: 'allExtensionNumbersOfType', value: 'none' },
  undefined,
]
test('an unknown name gets an error response, and the stream stays open', () => {
  const { ask, stream } = reflect()
  for (const asked of wrongRows) assert.equal(ask(asked)?.case, 'errorResponse', JSON.stringify(asked))
  assert.equal(stream.ended, false)
})

test('every symbol resolves to the file that defines it', () => {
  const index = new DescriptorIndex(fileDescriptors)
  for (const [file, text] of Object.entries(fileDescriptors)) {
    const proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64'))
    assert.deepEqual(index.file(file)?.imports, proto.dependency)
    const found = (name: string): void => assert.equal(index.fileOf(`${proto.package}.${name}`)?.name, file, name)
    for (const { name } of proto.enumType) found(name)
    for (const { name, method } of proto.service) for (const one of method) found(`${name}.${one.name}`)
    const messages = (parts: typeof proto.messageType, scope: string): void => {
      for (const { name, field, nestedType, enumType } of parts) {
        found(scope + name)
        for (const one of field) found(`${scope}${name}.${one.name}`)
        for (const one of enumType) {
          found(`${scope}${name}.${one.name}`)
          for (const value of one.value) found(`${scope}${name}.${value.name}`)
        }
        messages(nestedType, `${scope}${name}.`)
      }
    }
    messages(proto.messageType, '')
  }
})
