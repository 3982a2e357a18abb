/** The views in which a value can be displayed. All views produce text, so they share one viewer and one diff. */
import { stringify } from 'yaml'
import { type Bytes, displayText, encodeText, hexDump, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { decodeCbor, isCbor } from './cbor.ts'
import { isJsonDocument, prettyJson } from './json.ts'
import { tryDecodeKubernetes } from './kubernetes.ts'

export type View = 'Kubernetes' | 'CBOR' | 'Encrypted' | 'Compressed' | 'JSON' | 'Text' | 'Hex'

const byteOrderMark = encodeText('\ufeff')

/** The prefix that kube-apiserver's encryption at rest adds: provider, version and key name. */
const encryptionPrefix = /^k8s:enc:([\w-]+):(v\d+):([^:]{0,256}):/

/** The start of an object that kube-apiserver has compressed (`--storage-compression-config`). */
const compressionPrefix = '\0k8s'
const compressedNote = 'Compressed by the Kubernetes API server. Read the object with kubectl.'

export function stripBom(value: Bytes): Bytes {
  return value.startsWith(byteOrderMark) ? value.slice(byteOrderMark.length) : value
}

/** True if more than a tenth of the first KiB is not text. */
function looksBinary(value: Bytes): boolean {
  const head = new TextDecoder().decode(toUint8Array(value.slice(0, 1024)))
  return (head.match(/(?!\s)[\p{Cc}\ufffd]/gu)?.length ?? 0) > head.length / 10
}

/** Returns the views that suit all the values, best first. An empty value suits any view. */
export function listViews(...values: Bytes[]): readonly [View, ...View[]] {
  const filled = values.filter((value) => value !== '')
  if (filled.length === 0) return ['Text']
  if (filled.every((value) => tryDecodeKubernetes(value) !== undefined)) return ['Kubernetes', 'Text', 'Hex']
  if (filled.every(isCbor)) return ['CBOR', 'Text', 'Hex']
  if (filled.every((value) => encryptionPrefix.test(value))) return ['Encrypted', 'Hex']
  if (filled.every((value) => value.startsWith(compressionPrefix))) return ['Compressed', 'Hex']
  if (filled.map(stripBom).every(isJsonDocument)) return ['JSON', 'Text', 'Hex']
  return filled.some(looksBinary) ? ['Hex', 'Text'] : ['Text', 'Hex']
}

function renderCbor(value: Bytes): string {
  try {
    return stringify(decodeCbor(value), { lineWidth: 0 }).trimEnd()
  } catch (error) {
    if (error instanceof RangeError) return `${error.message}. The Hex view shows the bytes.`
    throw error
  }
}

function describeEncrypted(value: Bytes): string {
  const [prefix = '', provider, version, keyName = ''] = encryptionPrefix.exec(value) ?? []
  return [
    'Encrypted at rest by Kubernetes. Only the API server can decrypt it: read the object with kubectl.',
    `Provider: ${provider} ${version}`,
    `Key name: ${displayText(keyName)}`,
    `Ciphertext: ${value.length - prefix.length} bytes`,
  ].join('\n')
}

/** Names the kind of a value that a Kubernetes API server may have written, or returns undefined for other values. */
export function describeKubernetesValue(key: Bytes, value: Bytes): string | undefined {
  if (value.startsWith('k8s\0')) return 'a Kubernetes object in protobuf'
  if (value.startsWith('k8s:enc:')) return 'an encrypted Kubernetes object'
  if (value.startsWith(compressionPrefix)) return 'a compressed Kubernetes object'
  if (isCbor(value)) return 'CBOR, in which Kubernetes stores custom resources'
  const fields = isJsonDocument(value) ? JSON.parse(value) : {}
  const isStored = key.startsWith('/registry/') || fields.metadata?.uid !== undefined
  return isStored && fields.apiVersion && fields.kind ? 'a Kubernetes object in JSON' : undefined
}

/** @param view one of `listViews(value)` */
export function renderView(value: Bytes, view: View): string {
  if (value === '') return ''
  if (view === 'Kubernetes') return stringify(tryDecodeKubernetes(value), { lineWidth: 0 }).trimEnd()
  if (view === 'CBOR') return renderCbor(value)
  if (view === 'Encrypted') return describeEncrypted(value)
  if (view === 'Compressed') return `${compressedNote}\nStored size: ${value.length} bytes`
  if (view === 'Hex') return hexDump(value)
  return displayText(view === 'JSON' ? prettyJson(stripBom(value)) : value)
}
