/** Input fields, and a form that shows its error and keeps the user's input. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { refresh } from './load.tsx'
import { type ChildrenProps, Failure } from './parts.tsx'

/** Returns a field's value by name. An unchecked checkbox gives ''. */
export type FormValues = (name: string) => string

interface FieldProps {
  readonly label: string
  readonly name: string
  readonly initial?: string | number | null | undefined
  readonly placeholder?: string
  readonly type?: 'text' | 'number' | 'password'
  readonly autocomplete?: 'username' | 'current-password' | 'new-password'
  readonly required?: boolean
}

/** Holds a field's value, and resets it when `initial` changes with the URL. */
export function useInput<T>(initial: T) {
  const state = useState(initial)
  useLayoutEffect(() => state[1](initial), [initial])
  return state
}

export function Field({ label, initial, type = 'text', ...input }: FieldProps) {
  const [value, setValue] = useInput(String(initial ?? ''))
  const kind = type === 'number' ? { type, min: 1 } : type === 'password' ? { type } : {}
  return (
    <label class={`field ${type}`}>
      {label}
      <input
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={value}
        onInput={(event) => setValue(event.currentTarget.value)}
        {...kind}
        {...input}
      />
    </label>
  )
}

/**
 * @param options labels keyed by value
 * @param prompt is shown until the user chooses. Without it, the first option is preselected.
 */
export function Select(props: {
  label: string
  name: string
  options: Readonly<Record<string, string>>
  initial?: string | null
  prompt?: string
}) {
  const mustChoose = props.prompt !== undefined
  const [value, setValue] = useInput(props.initial ?? (mustChoose ? '' : Object.keys(props.options)[0]))
  return (
    <label class="field select">
      {props.label}
      <select
        name={props.name}
        required={mustChoose}
        value={value}
        onChange={(event) => setValue(event.currentTarget.value)}
      >
        {mustChoose && <option value="">{props.prompt}</option>}
        {Object.entries(props.options).map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
}

export function Checkbox({ name, initial = false, children }: ChildrenProps & { name: string; initial?: boolean }) {
  const [checked, setChecked] = useInput(initial)
  return (
    <label class="check">
      <input type="checkbox" name={name} checked={checked} onChange={() => setChecked(!checked)} />
      {children}
    </label>
  )
}

export function useSubmit(work: (fields: FormValues) => unknown) {
  const [state, setState] = useState<{ busy: boolean; error?: Error }>({ busy: false })
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    if (state.busy) return
    const data = new FormData(event.currentTarget as HTMLFormElement)
    setState({ busy: true })
    new Promise((resolve) => resolve(work((name) => String(data.get(name) ?? '')))).then(
      () => setState({ busy: false }),
      (error: Error) => setState({ busy: false, error }),
    )
  }
  return { ...state, onSubmit }
}

/** A row of fields whose values are stored in the URL. Checkboxes and selects submit immediately. */
export function NavigationForm({
  action,
  to,
  children,
}: ChildrenProps & { action: string; to: (fields: FormValues) => string }) {
  const { onSubmit, error } = useSubmit((fields) =>
    to(fields) === location.hash ? refresh() : location.assign(to(fields)),
  )
  const onChange = (event: Event) => {
    const form = event.currentTarget as HTMLFormElement
    if ((event.target as Element).matches('select, [type=checkbox]') && form.checkValidity()) form.requestSubmit()
  }
  return (
    <>
      <form class="toolbar" onChange={onChange} onSubmit={onSubmit}>
        {children}
        <button type="submit" class="button">
          {action}
        </button>
      </form>
      <Failure error={error} />
    </>
  )
}
