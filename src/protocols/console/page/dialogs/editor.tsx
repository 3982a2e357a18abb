/** Edits one key with compare-and-set. On a conflict, both versions are shown and the draft is kept. */
import { useMemo, useRef, useState } from 'preact/hooks'
import {
  type Bytes,
  encodeText,
  escapeBytes,
  parseEscaped,
  tryDecodePrintable,
} from '../../../../operations/key-files/bytes.ts'
import type { Pair } from '../../../../operations/key-files/key-files.ts'
import { errorTable } from '../../../../rules/errors.ts'
import type { Int64 } from '../../messages.ts'
import { compactJson, findJsonError, isJsonDocument, prettyJson } from '../formats/json.ts'
import { describeKubernetesValue, stripBom } from '../formats/views.ts'
import { compareAndSet, formatLeaseId, hasLeaseEnded, type KeyValue, parseLeaseId, range } from '../server/etcd.ts'
import { UnknownOutcome, type WriteContext, writeOnce } from '../server/outcome.ts'
import { Comparison } from '../ui/comparison.tsx'
import { Dialog, type DialogWork, FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field } from '../ui/form.tsx'
import { Button, KeyText, keyUrl, Notice } from '../ui/parts.tsx'
import { useWriteStatus } from '../ui/write-status.tsx'

interface EditorProps {
  readonly kv?: KeyValue
  readonly prefix?: Bytes
}

/** Why the last attempt saved nothing. The next attempt overrides it. */
interface Conflict {
  readonly key: Bytes
  /** Undefined if the key was deleted. */
  readonly found: KeyValue | undefined
  /** True if the lease that the key had has expired or been revoked, which deleted the key. */
  readonly isLeaseGone: boolean
}

/**
 * Prepares a value for editing. A text area would alter a value that has a carriage return or is not UTF-8, so such a
 * value is edited with escapes. JSON on a single line is formatted. Other JSON keeps its author's formatting.
 */
function openDraft(original: Bytes) {
  const reformatted = isJsonDocument(original) && !original.trimEnd().includes('\n')
  const shown = reformatted ? prettyJson(original) : original
  const plain = tryDecodePrintable(shown)
  const initial = plain ?? escapeBytes(shown, { multiline: true })
  return { initial, reformatted, escaped: plain === undefined, wasJson: isJsonDocument(stripBom(original)) }
}

/** The text being edited, and the bytes to save. An untouched draft saves the original bytes. */
function useDraft(original: Bytes) {
  const { initial, reformatted, escaped, wasJson } = useMemo(() => openDraft(original), [original])
  const [text, setText] = useState(initial)
  const typed = escaped ? parseEscaped(text) : encodeText(text)
  const expectsJson = wasJson || (original === '' && /^\s*(\{|\[\s*[{"])/.test(text))
  const jsonError = expectsJson ? findJsonError(escaped ? stripBom(typed) : text) : undefined
  const edited =
    reformatted && jsonError === undefined ? compactJson(typed) + original.slice(original.trimEnd().length) : typed
  return { text, setText, escaped, reformatted, jsonError, value: text === initial ? original : edited }
}

function describeLease({ lease }: KeyValue): string {
  return lease ? `The key now has the lease ${formatLeaseId(lease)}, and keeps it.` : 'The key no longer has a lease.'
}

/** Returns the explanation of a conflict, and the name of the button that saves despite it. */
function describeConflict(
  { found, isLeaseGone }: Conflict,
  edited: KeyValue | undefined,
): { text: string; action: string } {
  if (isLeaseGone) {
    const text =
      "this key's lease has ended, which deleted the key. You can save it without a lease, and it then never expires."
    return { text, action: 'Save without a lease' }
  }
  if (edited === undefined && found) {
    const lease = found.lease
      ? ` Overwriting replaces its lease ${formatLeaseId(found.lease)} with your choice under Lease.`
      : ''
    return { text: `this key already exists. Choose another name, or overwrite it.${lease}`, action: 'Overwrite' }
  }
  const lease = found && found.lease !== edited?.lease ? ` ${describeLease(found)}` : ''
  return {
    text: `another client ${found ? 'wrote' : 'deleted'} this key first. Take what you need from their version, then save again.${lease}`,
    action: 'Save over theirs',
  }
}

/** Writes the value if the key is still as `seen`. Otherwise returns the key's state. */
async function save(
  pair: Pair & { lease: Int64 | undefined },
  seen: KeyValue | undefined,
  unconfirmed: readonly Pair[],
  context: WriteContext,
): Promise<{ found: KeyValue | undefined } | undefined> {
  let found: KeyValue | undefined
  const read = () => range({ key: pair.key, prefix: false })
  const holds = ({ key, value }: Pair) => found?.key === key && found.value === value && found.lease === pair.lease
  const isInEffect = async () => {
    found = (await read()).kvs[0]
    return holds(pair)
  }
  const send = () => compareAndSet(pair, seen?.modRevision ?? 0)
  const creates = seen === undefined ? { key: pair.key, revision: (await read()).revision } : undefined
  if (await writeOnce({ send, isInEffect, creates }, context)) return undefined
  // The user's own earlier draft is no conflict.
  return unconfirmed.some(holds) ? save(pair, found, [], context) : { found }
}

function EditorForm({ kv, prefix = '' }: EditorProps) {
  const original = kv?.value ?? ''
  const { text, setText, escaped, reformatted, jsonError, value } = useDraft(original)
  const [key, setKey] = useState(kv?.key ?? prefix)
  const [lastConflict, setConflict] = useState<Conflict>()
  const conflict = lastConflict?.key === key ? lastConflict : undefined
  const [isFolderNameQuestioned, setFolderNameQuestioned] = useState(false)
  /** The earlier attempts whose outcome is unknown. */
  const unconfirmed = useRef<Pair[]>([]).current
  const { status, run } = useWriteStatus()
  const isFolderName = kv === undefined && key.endsWith('/')
  const work: DialogWork = async (fields, closed) => {
    if (jsonError !== undefined && fields('invalid') === '')
      throw new Error('Not saved, because the value was not valid JSON.')
    if (isFolderName && fields('folder') === '') {
      setFolderNameQuestioned(true)
      throw new Error(`Not saved, because "${escapeBytes(key)}" names a folder. Add the key's name after the last "/".`)
    }
    const seen = conflict ? conflict.found : kv
    // A new key gets the lease that the form shows, even if it overwrites a key with another one.
    const keptLease = kv === undefined || conflict?.isLeaseGone ? undefined : (seen ?? kv).lease
    const lease = fields('lease') ? parseLeaseId(fields('lease').trim()) : keptLease
    const rejection = await run(closed, (context) => save({ key, value, lease }, seen, unconfirmed, context)).catch(
      (error: Error) => {
        if (error instanceof UnknownOutcome) unconfirmed.push({ key, value })
        // The key was already deleted, and its lease has ended since.
        if (kv !== undefined && error.message.endsWith(errorTable.LeaseNotFound.text)) return { found: undefined }
        throw error
      },
    )
    if (rejection === undefined) {
      if (!closed.aborted) location.assign(keyUrl(key))
      return 'Saved.'
    }
    const { found } = rejection
    const isLeaseGone = found === undefined && kv?.lease !== undefined && (await hasLeaseEnded(kv.lease))
    setConflict({ key, found, isLeaseGone })
    return undefined
  }
  const explanation = conflict && describeConflict(conflict, kv)
  const onInput = ({ target }: Event) => {
    if (target instanceof HTMLInputElement && target.name === 'key') setKey(parseEscaped(target.value))
  }
  return (
    <FormDialog
      wide
      title={kv ? 'Edit' : 'New key'}
      action={explanation?.action ?? 'Save'}
      recheck="inWork"
      work={work}
      status={
        status ||
        (explanation && (
          <div role="alert">
            <Notice tone="warn">Not saved: {explanation.text}</Notice>
          </div>
        ))
      }
      closeQuestion={value === original ? undefined : 'Discard your changes?'}
    >
      {kv ? (
        <KeyText bytes={kv.key} />
      ) : (
        <div class="toolbar" onInput={onInput}>
          <Field label="Key" name="key" initial={escapeBytes(prefix)} required />
          <Field label="Lease" name="lease" placeholder="none" />
        </div>
      )}
      {isFolderName && isFolderNameQuestioned && (
        <Checkbox name="folder">Save it although it is named like a folder</Checkbox>
      )}
      {conflict && !conflict.isLeaseGone && (
        <Comparison
          before={{
            title: `${kv ? 'Theirs' : 'Existing'}, ${conflict.found ? `revision ${conflict.found.modRevision}` : 'deleted'}`,
            value: conflict.found?.value ?? '',
          }}
          after={{ title: 'Yours', value }}
        />
      )}
      <label class="field">
        {escaped ? 'Value, with \\xNN for each byte that is not visible text' : 'Value'}
        <textarea
          rows={conflict ? 6 : 16}
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {jsonError === undefined ? (
        reformatted && (
          <p class="muted">Valid JSON. It is formatted for editing, and is saved on one line like the original.</p>
        )
      ) : (
        <>
          <Notice tone="warn">{jsonError}</Notice>
          <Checkbox name="invalid">Save it although it is not valid JSON</Checkbox>
        </>
      )}
    </FormDialog>
  )
}

/** Edits `kv`, keeping its lease, or creates a new key under `prefix`. */
export function Editor(props: EditorProps) {
  const { kv } = props
  const [accepted, setAccepted] = useState(false)
  const kind = kv && !accepted ? describeKubernetesValue(kv.key, kv.value) : undefined
  if (kind === undefined) return <EditorForm {...props} />
  return (
    <Dialog title="Edit a Kubernetes object?">
      <div class="stack">
        <Notice tone="warn">
          This value is {kind}. An edit here bypasses the API server's validation, and one wrong byte can make the API
          server fail to list all objects of this kind. Use <code>kubectl edit</code> if you can.
        </Notice>
        <footer>
          <Button kind="danger" onClick={() => setAccepted(true)}>
            Edit as bytes
          </Button>
        </footer>
      </div>
    </Dialog>
  )
}
