/**
 * Shows one modal dialog at a time, and a toast with its result. The browser's `<dialog>` traps the focus.
 *
 * A dialog belongs to the address at which it was opened, so navigation closes it. If closing would lose something,
 * the page asks first. A draft is never stored in the browser, because values can be secrets.
 *
 * A dialog can stay open for hours, so one that changes something must say how its reason is checked again when it is confirmed.
 */
import { CircleAlert, CircleCheck, X } from 'lucide-preact'
import { type ComponentChildren, Fragment, type VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { describeError } from '../formats/errors.ts'
import { isAbort } from '../server/requests.ts'
import { isPageClearing } from '../server/user-change.ts'
import { type FormValues, useSubmit } from './form.tsx'
import { refresh } from './load.tsx'
import { Button, type ChildrenProps, Failure } from './parts.tsx'
import { Store, useStore } from './store.ts'

interface OpenDialog {
  readonly content: VNode
  readonly address: string
  /** What to ask before the dialog closes. */
  question?: string | undefined
}

const current = new Store<OpenDialog | undefined>(undefined)
const toast = new Store<{ text: string; isError: boolean } | undefined>(undefined)
const toastMs = 6000
const runningQuestion = 'This action is still running, and a part of it may take effect. Stop waiting for it?'
let toastTimer: ReturnType<typeof setTimeout> | undefined
let opened = 0

addEventListener('beforeunload', (event) => {
  if (current.value?.question !== undefined && !isPageClearing()) event.preventDefault()
})

/** Replaces any open dialog. */
export function openDialog(dialog: VNode): void {
  current.set({ content: <Fragment key={++opened}>{dialog}</Fragment>, address: location.hash })
}

/** Replaces any toast. The timer is not in an effect, whose cleanup waits for a paint and would let the old timer hide the new toast. */
export function showToast(text: string, { isError = false } = {}): void {
  clearTimeout(toastTimer)
  toastTimer = setTimeout(() => toast.set(undefined), toastMs)
  toast.set({ text, isError })
}

/** Returns false if the user chooses to keep the dialog open. */
function requestClose(): boolean {
  const question = current.value?.question
  if (question !== undefined && !confirm(question)) return false
  current.set(undefined)
  return true
}

/** Call after the address has changed. If the user keeps the dialog open, this restores the dialog's address. */
export function closeDialogOnNavigation(): void {
  const address = current.value?.address
  if (address !== undefined && address !== location.hash && !requestClose()) history.pushState(null, '', address || '#')
}

export function Overlays() {
  const message = useStore(toast)
  return (
    <>
      {useStore(current)?.content}
      <div role="status">
        {message && (
          <p class="toast">
            {message.isError ? <CircleAlert /> : <CircleCheck />}
            {message.text}
          </p>
        )}
      </div>
    </>
  )
}

interface DialogProps extends ChildrenProps {
  readonly title: string
  readonly wide?: boolean | undefined
  /** Set while closing would lose something. The user is asked this before the dialog or the page closes. */
  readonly closeQuestion?: string | undefined
}

export function Dialog({ title, wide = false, closeQuestion, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => dialog?.close()
  }, [])
  useLayoutEffect(() => {
    if (current.value !== undefined) current.value.question = closeQuestion
  }, [closeQuestion])
  const onCancel = (event: Event) => {
    // A file input also fires this event, when its chooser is dismissed.
    if (event.target !== element.current) return
    event.preventDefault()
    requestClose()
  }
  // Browsers close a dialog on a second Escape, and the page cannot prevent it.
  const reopen = () => element.current?.isConnected && element.current.showModal()
  return (
    <dialog ref={element} class={wide ? 'wide' : ''} aria-label={title} onCancel={onCancel} onClose={reopen}>
      <h2>{title}</h2>
      {children}
      <Button kind="quiet" icon={X} label="Close" onClick={requestClose} />
    </dialog>
  )
}

/**
 * Resolves to a success message, the next dialog, or undefined to stay open.
 * @param closed aborts when the dialog closes
 */
export type DialogWork = (fields: FormValues, closed: AbortSignal) => Promise<string | VNode | undefined>

/**
 * Runs when the dialog is confirmed, and resolves to a sentence if the reason for the action has ended. The action then does not
 * run. `inWork` declares that the work makes the check itself, or that the member rejects the write without its reason.
 */
export type Recheck = (() => Promise<string | undefined>) | 'inWork'

type Effect =
  /** The work changes nothing, so closing the dialog just cancels it. */
  { readonly onlyReads: true; readonly recheck?: never } | { readonly onlyReads?: never; readonly recheck: Recheck }

/** @throws Error if the reason has ended, or cannot be checked */
export async function requireReason(recheck: Recheck | undefined): Promise<void> {
  if (typeof recheck !== 'function') return
  const objection = await recheck().catch((error: Error) => describeError(error.message))
  if (objection !== undefined) throw new Error(`Nothing was changed. ${objection}`)
}

interface FormDialogProps extends DialogProps {
  /** The submit button's text. Without it, there is nothing to submit. */
  readonly action: string | undefined
  /** For destructive actions: the name that the user must type to confirm. */
  readonly confirm?: string | undefined
  readonly work: DialogWork
  /** What the user is confirming. If it changes, the name must be typed again. */
  readonly subject?: unknown
  /** Shown above the button, like an error, where it is always in view. */
  readonly status?: ComponentChildren
}

/** After a conflict the button overrides it, which the second half of a double click must not do. */
function ignoreDoubleClick(event: MouseEvent): void {
  if (event.detail > 1) event.preventDefault()
}

export function FormDialog({
  action,
  confirm,
  work,
  onlyReads,
  recheck,
  subject,
  status,
  children,
  ...dialog
}: FormDialogProps & Effect) {
  const [typed, setTyped] = useState('')
  useLayoutEffect(() => setTyped(''), [subject])
  const closing = useMemo(() => new AbortController(), [])
  useLayoutEffect(() => () => closing.abort(), [])
  const { busy, error, onSubmit } = useSubmit(async (fields) => {
    const { signal } = closing
    try {
      await requireReason(recheck)
      signal.throwIfAborted()
      const outcome = await work(fields, signal)
      if (typeof outcome === 'string') showToast(outcome)
      if (signal.aborted || outcome === undefined) return
      if (typeof outcome === 'string') current.set(undefined)
      else openDialog(outcome)
    } catch (failure) {
      if (signal.aborted && !isAbort(failure)) showToast(describeError((failure as Error).message), { isError: true })
      throw failure
    } finally {
      refresh()
    }
  })
  const destroys = confirm !== undefined
  const isReady = action !== undefined && (!destroys || typed === confirm)
  return (
    <Dialog {...dialog} closeQuestion={busy && !onlyReads ? runningQuestion : dialog.closeQuestion}>
      <form class="stack" onSubmit={isReady ? onSubmit : (event) => event.preventDefault()}>
        <fieldset class="stack" disabled={busy}>
          {children}
        </fieldset>
        <div class="stack pinned">
          <Failure error={error} />
          {status}
          {action !== undefined && (
            <footer>
              {destroys && (
                <label class="field">
                  <span>
                    Type <code>{confirm}</code> to confirm
                  </span>
                  <input
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck={false}
                    value={typed}
                    onInput={(event) => setTyped(event.currentTarget.value)}
                  />
                </label>
              )}
              <button
                type="submit"
                class={`button primary ${destroys ? 'danger' : ''}`}
                disabled={busy || !isReady}
                onClick={ignoreDoubleClick}
              >
                {busy ? 'Working…' : action}
              </button>
            </footer>
          )}
        </div>
      </form>
    </Dialog>
  )
}
