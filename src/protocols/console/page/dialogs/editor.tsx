/** Edits one key with compare-and-set. On a conflict, both versions are shown and the draft is kept. */
import { useMemo, useState } from 'preact/hooks'
import {
  type Bytes,
  encodeText,
  escapeBytes,
  parseEscaped,
  tryDecodePrintable,
} from '../../../../operations/key-files/bytes.ts'
import { compactJson, findJsonError, isJsonDocument, prettyJson } from '../formats/json.ts'
import { describeKubernetesValue, stripBom } from '../formats/views.ts'
import { compareAndSet, type KeyValue, parseLeaseId } from '../server/etcd.ts'
import { Comparison } from '../ui/comparison.tsx'
import { Dialog, FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues } from '../ui/form.tsx'
import { Button, KeyText, keyUrl, Notice } from '../ui/parts.tsx'

interface EditorProps {
  readonly kv?: KeyValue
  readonly prefix?: Bytes
}

interface Conflict {
  readonly key: Bytes
  /** Undefined if the key was deleted. */
  readonly found: KeyValue | undefined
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

function BothVersions({ found, mine }: { found: KeyValue | undefined; mine: Bytes }) {
  return (
    <>
      <div role="alert">
        <Notice tone="warn">
          Not saved: another client {found ? 'wrote' : 'deleted'} this key first. Take what you need from their version,
          then save again.
        </Notice>
      </div>
      <Comparison
        before={{ title: `Theirs, ${found ? `revision ${found.modRevision}` : 'deleted'}`, value: found?.value ?? '' }}
        after={{ title: 'Yours', value: mine }}
      />
    </>
  )
}

function EditorForm({ kv, prefix = '' }: EditorProps) {
  const original = kv?.value ?? ''
  const { text, setText, escaped, reformatted, jsonError, value } = useDraft(original)
  const [conflict, setConflict] = useState<Conflict>()
  const work = async (fields: FormValues) => {
    if (jsonError !== undefined && fields('invalid') === '')
      throw new Error('Not saved, because the value was not valid JSON.')
    const key = kv?.key ?? parseEscaped(fields('key'))
    const seen = conflict?.key === key ? conflict.found : kv
    const lease = fields('lease') ? parseLeaseId(fields('lease').trim()) : (seen ?? kv)?.lease
    const { succeeded, found } = await compareAndSet({ key, value, lease }, seen?.modRevision ?? 0)
    if (!succeeded) return void setConflict({ key, found })
    location.assign(keyUrl(key))
    return 'Saved.'
  }
  return (
    <FormDialog
      wide
      title={kv ? 'Edit' : 'New key'}
      action={conflict ? 'Save over theirs' : 'Save'}
      work={work}
      closeQuestion={value === original ? undefined : 'Discard your changes?'}
    >
      {kv ? (
        <KeyText bytes={kv.key} />
      ) : (
        <div class="toolbar">
          <Field label="Key" name="key" initial={escapeBytes(prefix)} required />
          <Field label="Lease" name="lease" placeholder="none" />
        </div>
      )}
      {conflict && <BothVersions found={conflict.found} mine={value} />}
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
