/** Checks the generators against the protobuf descriptors, so that no request field escapes the comparison with etcd. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { create, createFileRegistry, type DescField, type DescMessage, fromBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'
import { fileDescriptors } from '../../../src/generated/descriptors.ts'
import { generateSteps } from './generate-steps.ts'

/** What the generators leave out, with the reason. */
const excluded: readonly (readonly [feature: RegExp, reason: string])[] = [
  [/^Observe /, 'blocks until another client acts'],
  [/^Status .*withOrigin/, 'etcd does not have this field'],
  [/^Alarm .*spaceLimit/, 'etcd does not have this field'],
  [/^Authenticate .*forRescue/, 'etcd does not have this field'],
  [/^Downgrade .*ENABLE/, 'stops the server at its next restart'],
]

const file = Object.values(fileDescriptors).map((text) =>
  fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64')),
)
const registry = createFileRegistry(create(FileDescriptorSetSchema, { file }))
const methods = [...registry]
  .filter((type) => type.kind === 'service')
  .filter(({ typeName }) => /^(etcdserverpb|v3lockpb|v3electionpb)\./.test(typeName))
  .flatMap((service) => service.methods)

const normalize = (name: string): string => name.replaceAll('_', '').toLowerCase()

/** Returns the value of a field in a codec's input form, where a oneof is `{ case, value }`. */
function fieldValue(message: object, field: DescField): unknown {
  const [, value] =
    Object.entries(message).find(([key]) => normalize(key) === normalize((field.oneof ?? field).name)) ?? []
  if (field.oneof === undefined) return value
  return value !== undefined && normalize(value.case) === normalize(field.name) ? value.value : undefined
}

/** Names a combination of the values of a message's enum fields. Options such as the sort order act only in combination. */
function enumFeature(type: DescMessage, numbers: readonly unknown[]): string {
  const names = enumFields(type).map((field, i) => field.enum?.values.find(({ number }) => number === numbers[i])?.name)
  return `${type.name}(${names.join(', ')})`
}

function enumFields(type: DescMessage): DescField[] {
  return type.fields.filter(({ fieldKind }) => fieldKind === 'enum')
}

/** Yields every field of a type and of the types in it, and every combination of their enum values. */
function* possibleFeatures(type: DescMessage, visited = new Set<DescMessage>()): Generator<string> {
  if (visited.has(type)) return
  visited.add(type)
  let combinations: number[][] = [[]]
  for (const field of enumFields(type)) {
    combinations = combinations.flatMap((chosen) => field.enum?.values.map(({ number }) => [...chosen, number]) ?? [])
  }
  for (const numbers of combinations) yield enumFeature(type, numbers)
  for (const field of type.fields) {
    yield `${type.name}.${field.name}`
    if (field.message !== undefined) yield* possibleFeatures(field.message, visited)
  }
}

/** Yields the fields that a message sets to other than their default, and its combination of enum values. */
function* usedFeatures(type: DescMessage, message: object): Generator<string> {
  yield enumFeature(
    type,
    enumFields(type).map((field) => fieldValue(message, field) ?? 0),
  )
  for (const field of type.fields) {
    const values = [fieldValue(message, field)].flat().filter(Boolean)
    if (values.length > 0) yield `${type.name}.${field.name}`
    if (field.message === undefined) continue
    for (const value of values) yield* usedFeatures(field.message, value as object)
  }
}

test('the random steps set every field of every request, with every combination of enum values', async () => {
  const used = new Set<string>()
  for (const step of await generateSteps(1, 12_000)) {
    if (!('message' in step)) continue
    const name = step.does === 'watch' ? 'Watch' : step.method.name
    const method = methods.find((each) => each.name === name)
    if (method === undefined) continue
    for (const feature of usedFeatures(method.input, step.message as object)) used.add(`${name} ${feature}`)
  }
  const unused = methods
    .flatMap(({ name, input }) => [...possibleFeatures(input)].map((feature) => `${name} ${feature}`))
    .filter((feature) => !used.has(feature))
  assert.deepEqual(
    unused.filter((feature) => !excluded.some(([pattern]) => pattern.test(feature))),
    [],
  )
  for (const [pattern] of excluded)
    assert.ok(
      unused.some((feature) => pattern.test(feature)),
      `${pattern} is covered`,
    )
})
