/** Import and export. */
import { useRef } from 'preact/hooks'
import { collectPages, describeLargestPair, splitIntoBatches } from '../../../../operations/key-files/batches.ts'
import { downloadFileName, parseEscaped, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { type FileFormat, findFormat } from '../../../../operations/key-files/documents.ts'
import { keyFileLimits, type Pair, readKeyFile, writeKeyFile } from '../../../../operations/key-files/key-files.ts'
import { formatQuantity } from '../formats/units.ts'
import { range, readPages, type Selection } from '../server/etcd.ts'
import { session } from '../server/requests.ts'
import { type DialogWork, FormDialog } from '../ui/dialog.tsx'
import { download } from '../ui/download.ts'
import { Checkbox, Field, type FormValues, Select } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Excerpt, KeyText } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { usePreview } from './preview.tsx'
import { SelectionText } from './selection.tsx'

export function Import() {
  const input = useRef<HTMLInputElement>(null)
  const { status, preview } = usePreview()
  const work: DialogWork = async (fields, closed) => {
    const file = input.current?.files?.[0]
    if (file === undefined) throw new Error('Choose a file first.')
    if (file.size > keyFileLimits.bytesMax)
      throw new Error(`The file is larger than the limit of ${keyFileLimits.bytesMax >> 20} MiB. Split it.`)
    const prefix = parseEscaped(fields('prefix'))
    const options = { format: findFormat(file.name), flatten: fields('flatten') !== '' }
    const omissions: string[] = []
    const all = readKeyFile(new Uint8Array(await file.arrayBuffer()), options, (warning) => omissions.push(warning))
    const includesLeased = fields('leased') !== ''
    const pairs = all
      .filter(({ isLeased }) => includesLeased || !isLeased)
      .map(({ key, value }) => ({ key: prefix + key, value }))
    const oversized = pairs.filter(({ key, value }) => key.length + value.length > session().maxRequestBytes)
    if (oversized.length > 0)
      throw new Error(
        `The key ${describeLargestPair(oversized)}, exceeds the request limit. Remove it from the file, or raise --max-request-bytes on the members.`,
      )
    const edits = splitIntoBatches(pairs, session().maxRequestBytes).map((batch) => ({
      case: 'import' as const,
      value: { entries: batch.map(({ key, value }) => ({ key, value: toUint8Array(value) })) },
    }))
    const skipped = all.length - pairs.length
    if (skipped > 0)
      omissions.push(
        `This skips ${formatQuantity(skipped, 'key')} that had a lease, and would never expire here. To include such keys, start again, and select that option before the preview.`,
      )
    return preview(
      `Import ${formatQuantity(pairs.length, 'key')}`,
      { name: prefix || 'import', edits, omission: omissions.join(' ') },
      closed,
    )
  }
  return (
    <FormDialog title="Import" action="Preview" onlyReads status={status} work={work}>
      <p>
        JSON or YAML: an export of this console, a mapping of keys to values, or the output of{' '}
        <code>etcdctl get -w json</code>.
      </p>
      <label class="field">
        File
        <input ref={input} type="file" required />
      </label>
      <Field label="Prefix to put before each key" name="prefix" placeholder="none" />
      <Checkbox name="flatten">
        Flatten nested mappings and lists with <code>/</code>
      </Checkbox>
      <Checkbox name="leased">Also import keys that had a lease, such as locks. They will never expire</Checkbox>
    </FormDialog>
  )
}

export function Export({ selection, revision }: { selection: Selection; revision: number | undefined }) {
  const first = useLoad((signal) => range(selection, { revision, limit: 5 }, signal), [selection, revision])
  const work = async (fields: FormValues) => {
    const format = fields('format') as FileFormat
    const pairs = await collectPages(readPages(selection, revision))
    download(downloadFileName(selection.key, format), writeKeyFile(pairs, format))
    const leased = pairs.filter(({ isLeased }) => isLeased).length
    const marks = leased > 0 ? ` An import skips the ${formatQuantity(leased, 'key')} marked as leased.` : ''
    return `Exported ${formatQuantity(pairs.length, 'key')}.${marks}`
  }
  const columns = {
    Key: ({ key }: Pair) => <KeyText bytes={key} />,
    Value: ({ value }: Pair) => <Excerpt value={value} />,
  }
  return (
    <FormDialog wide title="Export" action="Download" onlyReads work={work}>
      <p>
        Export <SelectionText selection={selection} /> at {revision ? `revision ${revision}` : 'the current revision'}.
        Keys that have a lease are marked, and an import skips them by default.
      </p>
      <Loaded load={first}>
        {({ kvs, count, more }) => (
          <>
            <Table label="Keys to export" rows={kvs} empty="There are no keys here." columns={columns} />
            {more && <p>And {formatQuantity(count - kvs.length, 'more key')}.</p>}
          </>
        )}
      </Loaded>
      <Select label="Format" name="format" options={{ json: 'JSON', yaml: 'YAML' }} />
    </FormDialog>
  )
}
