/**
 * Decodes kube-apiserver's storage format: `k8s\0`, followed by a `runtime.Unknown` with the kind (field 1) and the
 * object (field 2).
 *
 * Fields get the names that kubectl uses, or their number if the table lacks them. Empty strings and times are omitted,
 * because Kubernetes writes them for every unset field.
 */
import { type Bytes, displayText, tryDecodePrintable } from '../../../../operations/key-files/bytes.ts'
import { kubernetesFields } from './generated/kubernetes-fields.ts'
import { tryReadFields, type WireField, type WireValue } from './protobuf.ts'

type DecodedFields = Map<string | number, unknown>
type Parts = ReadonlyMap<number, WireValue>

const magic = 'k8s\0'
const depthMax = 24
/** The fallback schema for kinds that are not in the table. */
const anyObject = '1:metadata:meta.v1.ObjectMeta'

/** Messages that are displayed as a single value. */
const wrappers: Readonly<Record<string, (parts: Parts) => unknown>> = {
  'meta.v1.Time': timeOf,
  'meta.v1.MicroTime': timeOf,
  'meta.v1.FieldsV1': (parts) => textOf(parts.get(1)),
  'pkg.runtime.RawExtension': (parts) => textOf(parts.get(1)),
  'api.resource.Quantity': (parts) => textOf(parts.get(1)),
  'util.intstr.IntOrString': (parts) => (parts.get(1) === 1n ? textOf(parts.get(3)) : parts.get(2)),
}

function textOf(value: WireValue = ''): string {
  return displayText(String(value))
}

function partsOf(value: WireValue | undefined): Parts {
  return new Map(typeof value === 'string' ? tryReadFields(value) : [])
}

function timeOf(parts: Parts): string {
  const date = new Date(Number(parts.get(1)) * 1000)
  if (Number.isNaN(date.getTime())) return textOf(parts.get(1))
  const micros = Math.floor(Number(parts.get(2) ?? 0) / 1000)
  return date.toISOString().replace('.000', micros === 0 ? '' : `.${String(micros).padStart(6, '0')}`)
}

/**
 * @param type empty if unknown. In that case a single line of text is shown as a string, and other bytes are decoded as
 * a message if possible.
 */
function decodeValue(value: WireValue, type: string, depth: number): unknown {
  if (typeof value === 'bigint') return type === 'bool' ? value !== 0n : value
  if (type === 'bytes') return btoa(value)
  const isText = type === 'string' || (type === '' && !value.includes('\n') && tryDecodePrintable(value) !== undefined)
  const fields = isText || depth > depthMax ? undefined : tryReadFields(value)
  if (fields === undefined) return displayText(value)
  return wrappers[type]?.(new Map(fields)) ?? decodeMessage(fields, kubernetesFields[type] ?? '', depth + 1)
}

function decodeMap(entries: readonly WireValue[], type: string, depth: number): DecodedFields {
  return new Map(
    entries.map(partsOf).map((entry) => [textOf(entry.get(1)), decodeValue(entry.get(2) ?? '', type, depth)]),
  )
}

function groupByNumber(fields: readonly WireField[]): Map<number, WireValue[]> {
  const groups = new Map(fields.map(([number]): [number, WireValue[]] => [number, []]))
  for (const [number, value] of fields) groups.get(number)?.push(value)
  return groups
}

function decodeMessage(fields: readonly WireField[], schema: string, depth: number): DecodedFields {
  const rows = schema.split(' ')
  const message: DecodedFields = new Map()
  for (const [number, values] of groupByNumber(fields)) {
    const [, name = number, type = '', label] = rows.find((row) => row.startsWith(`${number}:`))?.split(':') ?? []
    const all = label === 'map' ? [decodeMap(values, type, depth)] : values.map((one) => decodeValue(one, type, depth))
    const value = label === 'repeated' || all.length > 1 ? all : all[0]
    if (name === '' && value instanceof Map) for (const [inner, field] of value) message.set(inner, field)
    else if (value !== '') message.set(name, value)
  }
  return message
}

/** Returns the object's fields, or undefined if the value is not a protobuf Kubernetes object. */
export function tryDecodeKubernetes(value: Bytes): DecodedFields | undefined {
  if (!value.startsWith(magic)) return undefined
  const envelope = partsOf(value.slice(magic.length))
  const raw = envelope.get(2)
  const fields = typeof raw === 'string' ? tryReadFields(raw) : undefined
  if (fields === undefined) return undefined
  const typeMeta = partsOf(envelope.get(1))
  const apiVersion = textOf(typeMeta.get(1))
  const kind = textOf(typeMeta.get(2))
  const [version, group = 'core'] = apiVersion.split('/').reverse()
  const schema = kubernetesFields[`${group.split('.')[0]}.${version}.${kind}`] ?? anyObject
  return new Map([['apiVersion', apiVersion], ['kind', kind], ...decodeMessage(fields, schema, 0)])
}
