/** A dialog that shows what an action will do, and then does exactly that. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type DialogWork, FormDialog, requireReason } from './dialog.tsx'
import { Button, Failure } from './parts.tsx'

export interface PreviewView {
  /** Replaces the dialog's title. */
  readonly title?: string
  readonly body: ComponentChildren
  /** The submit button's text, or undefined if there is nothing to do. */
  readonly action: string | undefined
  /** For destructive actions: the name that the user must type to confirm. */
  readonly confirm?: string | undefined
  /** If set, the typed name stays for a new preview with the same subject. */
  readonly subject?: string
  /** Shown above the button, where it is always in view. */
  readonly status?: ComponentChildren
  /** Must throw instead of acting if the preview no longer holds. */
  readonly work: DialogWork
}

interface PreviewDialogProps<T> {
  readonly title: string
  readonly wide?: boolean
  /** Reads what the action would affect. */
  readonly load: (signal: AbortSignal) => Promise<T>
  /** All inputs of `load` that can change while the dialog is open, as JSON values. */
  readonly inputs?: unknown
  /** The first preview, if the caller has already loaded it. */
  readonly initial?: T | undefined
  /** Shown while a preview loads. */
  readonly progress?: ComponentChildren
  readonly children: (preview: T) => PreviewView
}

interface Loading<T> {
  /** Identifies the load that finished last. */
  readonly request?: string
  /** The last preview that loaded. */
  readonly preview?: T | undefined
  readonly error?: Error
}

/**
 * The preview does not change while the user reads it. If the work fails, the dialog keeps the error and the user's
 * input, and loads a new preview, which the user must confirm again. An outdated preview is never submitted.
 */
export function PreviewDialog<T>({ title, wide, load, inputs, initial, progress, children }: PreviewDialogProps<T>) {
  const [attempt, setAttempt] = useState(0)
  const request = JSON.stringify([attempt, inputs])
  const [state, setState] = useState<Loading<T>>(initial === undefined ? {} : { request, preview: initial })
  const previewAgain = () => setAttempt((count) => count + 1)
  const isLoading = state.request !== request
  const preloaded = useRef(!isLoading)
  useEffect(() => {
    if (preloaded.current) {
      preloaded.current = false
      return undefined
    }
    const controller = new AbortController()
    const settle = (result: Loading<T>) => {
      if (!controller.signal.aborted) setState(({ preview }) => ({ preview, ...result, request }))
    }
    load(controller.signal).then(
      (preview) => settle({ preview }),
      (error: Error) => settle({ error }),
    )
    return () => controller.abort()
  }, [request])

  const view = state.preview === undefined ? undefined : children(state.preview)
  const work: DialogWork = async (fields, closed) => {
    try {
      return await view?.work(fields, closed)
    } catch (error) {
      previewAgain()
      throw error
    }
  }
  const failure = state.error && (
    <>
      <Failure error={state.error} />
      <footer>
        {view && <p class="muted">The preview above may be outdated.</p>}
        <Button onClick={previewAgain}>Preview again</Button>
      </footer>
    </>
  )
  return (
    <FormDialog
      wide={wide}
      title={view?.title ?? title}
      action={isLoading || failure ? undefined : view?.action}
      confirm={view?.confirm}
      subject={view?.subject ?? state.request}
      status={isLoading ? progress || <p class="loading">Loading…</p> : (failure ?? view?.status)}
      recheck="inWork"
      work={work}
    >
      {view?.body}
    </FormDialog>
  )
}

interface CheckedDialogProps<T> extends Pick<PreviewDialogProps<T>, 'title' | 'load' | 'children'> {
  /** Names what was loaded, such as "The role". */
  readonly subject: string
  /** By default, the two states must be equal as JSON. */
  readonly isSame?: (shown: T, current: T) => boolean
}

function isSameJson(shown: unknown, current: unknown): boolean {
  return JSON.stringify(shown) === JSON.stringify(current)
}

/** For a write that cannot be made conditional. Loads the preview again on confirmation, and acts only if it has not changed. */
export function CheckedDialog<T>({ title, subject, load, isSame = isSameJson, children }: CheckedDialogProps<T>) {
  const guard = (shown: T): PreviewView => {
    const view = children(shown)
    const objection = `${subject} has changed since it was shown. Check it again.`
    const work: DialogWork = async (fields, closed) => {
      await requireReason(async () => (isSame(shown, await load(closed)) ? undefined : objection))
      return view.work(fields, closed)
    }
    return { ...view, work }
  }
  return (
    <PreviewDialog title={title} load={load}>
      {guard}
    </PreviewDialog>
  )
}
