import { Clipboard } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Bytes, encodeText, escapeBytes, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { showToast } from './dialog.tsx'
import { Button, Failure } from './parts.tsx'
import { writeClipboard } from './write-clipboard.ts'

/** Copies text exactly, and other bytes with `\xNN` escapes. */
export function CopyButton({ name, bytes }: { name: 'key' | 'prefix' | 'value' | 'command'; bytes: Bytes }) {
  const [error, setError] = useState<Error>()
  const copy = async () => {
    const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(toUint8Array(bytes))
    const isText = !text.includes('\0') && encodeText(text) === bytes
    await writeClipboard(isText ? text : escapeBytes(bytes))
    setError(undefined)
    showToast(`Copied the ${name} to the clipboard${isText ? '' : ', with \\xNN for bytes that are not text'}.`)
  }
  return (
    <>
      <Button kind="quiet" icon={Clipboard} onClick={() => copy().catch(setError)}>
        Copy {name}
      </Button>
      <Failure error={error} />
    </>
  )
}
