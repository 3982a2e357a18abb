/** Shows the commands within a sentence in a monospace font, each with a button that copies it. */
import { Check, Clipboard } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { splitCommands } from '../formats/commands.ts'
import { writeClipboard } from './write-clipboard.ts'

export function InlineCommand({ text }: { text: string }) {
  const [outcome, setOutcome] = useState<'copied' | Error>()
  const label = outcome === 'copied' ? 'Copied' : `Copy ${text}`
  const copy = () => writeClipboard(text).then(() => setOutcome('copied'), setOutcome)
  return (
    <span class="inline-command">
      <code>{text}</code>
      <button type="button" aria-label={label} title={label} onClick={copy} onBlur={() => setOutcome(undefined)}>
        {outcome === 'copied' ? <Check /> : <Clipboard />}
      </button>
      {outcome instanceof Error && <span role="alert"> ({outcome.message})</span>}
    </span>
  )
}

export function TextWithCommands({ text }: { text: string }) {
  return (
    <>
      {splitCommands(text).map((part, i) => (part.isCommand ? <InlineCommand key={i} text={part.text} /> : part.text))}
    </>
  )
}
