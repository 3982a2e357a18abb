import { Clipboard } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Bytes, encodeText, escapeBytes, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { showToast } from './dialog.tsx'
import { Button, Failure } from './parts.tsx'

/** Browsers provide `navigator.clipboard` only over HTTPS and on localhost. */
async function writeClipboard(text: string): Promise<void> {
  if (navigator.clipboard !== undefined) return navigator.clipboard.writeText(text)
  const onCopy = (event: ClipboardEvent) => {
    event.preventDefault()
    event.clipboardData?.setData('text/plain', text)
  }
  document.addEventListener('copy', onCopy)
  const copied = document.execCommand('copy')
  document.removeEventListener('copy', onCopy)
  if (!copied) throw new Error('The browser denied access to the clipboard. Select the text and copy it.')
}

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
