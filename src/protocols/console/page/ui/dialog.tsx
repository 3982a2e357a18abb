/** Shows one modal dialog at a time, and a toast with its result. The browser's `<dialog>` traps the focus. */
import { CircleCheck, X } from 'lucide-preact'
import { Fragment, type VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type FormValues, useSubmit } from './form.tsx'
import { refresh } from './load.tsx'
import { Button, type ChildrenProps, Failure } from './parts.tsx'
import { Store, useStore } from './store.ts'

const current = new Store<VNode | undefined>(undefined)
const toast = new Store<string | undefined>(undefined)
const toastMs = 6000
let toastTimer: ReturnType<typeof setTimeout> | undefined
let opened = 0

/** Replaces any open dialog. */
export function openDialog(dialog: VNode): void {
  current.set(<Fragment key={++opened}>{dialog}</Fragment>)
}

/** Replaces any toast. The timer is not in an effect, whose cleanup waits for a paint and would let the old timer hide the new toast. */
export function showToast(text: string): void {
  clearTimeout(toastTimer)
  toastTimer = setTimeout(() => toast.set(undefined), toastMs)
  toast.set(text)
}

function closeDialog(): void {
  current.set(undefined)
}

export function Overlays() {
  const message = useStore(toast)
  return (
    <>
      {useStore(current)}
      <div role="status">
        {message && (
          <p class="toast">
            <CircleCheck />
            {message}
          </p>
        )}
      </div>
    </>
  )
}

interface DialogProps extends ChildrenProps {
  readonly title: string
  readonly wide?: boolean
  /** Called before the user closes the dialog. Returning false keeps it open. */
  readonly mayClose?: () => boolean
}

export function Dialog({ title, wide = false, mayClose = () => true, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => dialog?.close()
  }, [])
  const onCancel = (event?: Event) => {
    event?.preventDefault()
    // Browsers close a dialog on a second Escape, and the page cannot prevent it.
    if (event?.cancelable === false || mayClose()) closeDialog()
  }
  return (
    <dialog ref={element} class={wide ? 'wide' : ''} aria-label={title} onCancel={onCancel}>
      <h2>{title}</h2>
      {children}
      <Button kind="quiet" icon={X} label="Close" onClick={onCancel} />
    </dialog>
  )
}

interface FormDialogProps extends DialogProps {
  readonly action: string
  /** For destructive actions: the name that the user must type to confirm. */
  readonly confirm?: string | undefined
  /** Resolves to a success message, the next dialog, or undefined to stay open. */
  readonly work: (fields: FormValues) => Promise<string | VNode | undefined>
}

export function FormDialog({ action, confirm, work, children, mayClose = () => true, ...dialog }: FormDialogProps) {
  const [typed, setTyped] = useState('')
  const { busy, error, onSubmit } = useSubmit(async (fields) => {
    const outcome = await work(fields).finally(refresh)
    if (typeof outcome === 'object') openDialog(outcome)
    if (typeof outcome !== 'string') return
    closeDialog()
    showToast(outcome)
  })
  const destroys = confirm !== undefined
  return (
    <Dialog {...dialog} mayClose={() => !busy && mayClose()}>
      <form class="stack" onSubmit={onSubmit}>
        {children}
        {destroys && (
          <label class="field">
            <span>
              Type <code>{confirm}</code> to confirm
            </span>
            <input
              autocomplete="off"
              autocapitalize="off"
              spellcheck={false}
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
          </label>
        )}
        <Failure error={error} />
        <footer>
          <button
            type="submit"
            class={`button primary ${destroys ? 'danger' : ''}`}
            disabled={busy || (destroys && typed !== confirm)}
          >
            {busy ? 'Working…' : action}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}
