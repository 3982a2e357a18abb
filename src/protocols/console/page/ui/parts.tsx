/** Small components shared by all screens. */
import { CircleAlert, CircleCheck, Info, type LucideIcon, TriangleAlert } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { type Bytes, displayText, encodeText, escapeBytes } from '../../../../operations/key-files/bytes.ts'
import { takeStart } from '../formats/cut.ts'
import { describeError, isPermissionDenied } from '../formats/errors.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatSize } from '../formats/units.ts'
import { TextWithCommands } from './commands.tsx'

export type Tone = 'good' | 'warn' | 'bad' | 'plain'
export interface ChildrenProps {
  readonly children?: ComponentChildren
}
export interface ButtonProps extends ChildrenProps {
  readonly icon?: LucideIcon
  readonly kind?: 'primary' | 'danger' | 'quiet'
  /** The accessible name and tooltip, for when the text alone is not enough. */
  readonly label?: string
  readonly onClick: () => void
}

const toneIcons = { good: CircleCheck, warn: TriangleAlert, bad: CircleAlert, plain: Info }
const keyBytesShown = 512
const excerptBytes = 120

export function Button({ icon: Icon, kind, label, onClick, children }: ButtonProps) {
  return (
    <button type="button" class={`button ${kind ?? ''}`} aria-label={label} title={label} onClick={onClick}>
      {Icon && <Icon />}
      {children}
    </button>
  )
}

export function Heading({ title, about, children }: ChildrenProps & { title: string; about: ComponentChildren }) {
  return (
    <header class="heading">
      <div>
        <h1>{title}</h1>
        <p class="muted">{about}</p>
      </div>
      <div class="row">{children}</div>
    </header>
  )
}

export function Card({
  title,
  actions,
  children,
}: ChildrenProps & { title: ComponentChildren; actions?: ComponentChildren }) {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        <div class="row">{actions}</div>
      </header>
      {children}
    </section>
  )
}

export function Badge({ tone = 'plain', children }: ChildrenProps & { tone?: Tone }) {
  return <span class={`badge ${tone}`}>{children}</span>
}

export function Notice({ tone = 'plain', children }: ChildrenProps & { tone?: Tone }) {
  const Icon = toneIcons[tone]
  return (
    <div class={`notice ${tone}`}>
      <Icon />
      <div>{children}</div>
    </div>
  )
}

export function Failure({ error }: { error: Error | undefined }) {
  if (error === undefined) return null
  return (
    <div role="alert">
      <Notice tone="bad">
        <TextWithCommands text={displayText(encodeText(describeError(error.message)))} />
        {isPermissionDenied(error) && (
          <p>
            See <a href={buildPageUrl('users')}>what your roles allow</a>.
          </p>
        )}
      </Notice>
    </div>
  )
}

export function Empty({ icon: Icon, children }: ChildrenProps & { icon?: LucideIcon }) {
  return (
    <div class="empty">
      {Icon && <Icon />}
      <p>{children}</p>
    </div>
  )
}

export function Facts({
  facts,
  kind = 'facts',
  tones,
}: {
  facts: Record<string, ComponentChildren>
  kind?: 'facts' | 'tiles'
  /** Colours the facts that need attention, by name. */
  tones?: Record<string, 'warn' | 'bad' | undefined>
}) {
  return (
    <dl class={kind}>
      {Object.entries(facts).map(([name, value]) => (
        <div key={name} class={tones?.[name]}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

/** A group of mutually exclusive buttons. */
export function ToggleGroup<T extends string>(props: {
  label: string
  options: readonly T[]
  value: T
  onChange: (value: T) => void
}) {
  return (
    <fieldset class="choice" aria-label={props.label}>
      {props.options.map((option) => (
        <button key={option} type="button" aria-pressed={option === props.value} onClick={() => props.onChange(option)}>
          {option}
        </button>
      ))}
    </fieldset>
  )
}

/** A bar that visualizes the number shown next to it. */
export function Bar({ part, whole }: { part: number; whole: number }) {
  return (
    <span class="bar">
      <span style={{ width: `${(100 * part) / Math.max(1, part, whole)}%` }} />
    </span>
  )
}

export function Share({ part, whole }: { part: number; whole: number }) {
  return (
    <div class="share">
      <Bar part={part} whole={whole} />
      <small>{((100 * part) / Math.max(1, whole)).toFixed(1)}%</small>
    </div>
  )
}

export function KeyText({ bytes }: { bytes: Bytes }) {
  return (
    <code dir="ltr">
      {escapeBytes(takeStart(bytes, keyBytesShown))}
      {bytes.length > keyBytesShown && '…'}
    </code>
  )
}

export function KeyLink({ bytes }: { bytes: Bytes }) {
  return (
    <a href={keyUrl(bytes)}>
      <KeyText bytes={bytes} />
    </a>
  )
}

/** A path ending in `/` means a folder, unless the URL has `as=key`. */
export function keyUrl(key: Bytes): string {
  return buildPageUrl('keys', key, { as: key.endsWith('/') ? 'key' : undefined })
}

export function folderUrl(prefix: Bytes): string {
  return buildPageUrl('keys', prefix, { as: prefix === '' || prefix.endsWith('/') ? undefined : 'prefix' })
}

/** Shows the start of a value of `size` bytes, with whitespace collapsed. */
export function Excerpt({ value, size = value.length }: { value: Bytes; size?: number }) {
  return (
    <>
      <KeyText
        bytes={takeStart(value, excerptBytes)
          .replace(/\r?\n[ \t]*/g, ' ')
          .replace(/^ +| +$/g, '')}
      />
      {size > excerptBytes && <span class="muted">… {formatSize(size)}</span>}
    </>
  )
}

/** Labels a write as created, changed or deleted, based on the key's resulting version. */
export function WriteBadge({ version }: { version: number }) {
  if (version === 0) return <Badge tone="bad">deleted</Badge>
  return version === 1 ? <Badge tone="good">created</Badge> : <Badge>changed</Badge>
}
