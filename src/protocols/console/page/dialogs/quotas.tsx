/** Dialogs that set and remove a quota. A quota is replaced as a whole, so each compares it with what the user saw. */
import { parseByteLimit, parseCountLimit } from '../../../../base/parse-limit.ts'
import { escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import type { Base64, Int64 } from '../../messages.ts'
import { formatCount, formatSize } from '../formats/units.ts'
import { writeAndConfirm } from '../server/admin-write.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { findQuota, type Quota, usedShare } from '../server/quotas.ts'
import { FormDialog } from '../ui/dialog.tsx'
import { Field, type FormValues } from '../ui/form.tsx'
import { Facts, KeyText, Notice } from '../ui/parts.tsx'
import { PreviewDialog, type PreviewView } from '../ui/preview-dialog.tsx'

type Limits = { readonly [Name in keyof Quota['limits']]?: Int64 | undefined }
/** `quota` is undefined if the prefix has none. */
interface Stored {
  readonly quota: Quota | undefined
}

/** Formats a limit for editing, without rounding it. */
function formatExactSize(limit: Int64 | undefined): string {
  if (limit === undefined) return ''
  const short = formatSize(int64ToNumber(limit))
  return /^[\d.]+ \w+$/.test(short) && parseByteLimit(short) === int64ToNumber(limit) ? short : limit
}

/** Accepts a number as the screen shows it. Any other comma stays an error, because it may be a decimal comma. */
function removeDigitGroups(text: string): string {
  return text.replace(/^[1-9]\d{0,2}(?:,\d{3})+(?![\d,])/, (number) => number.replaceAll(',', ''))
}

function readLimit(fields: FormValues, name: string, parse: (text: string) => number): Int64 | undefined {
  const text = fields(name).trim()
  try {
    return text === ''
      ? undefined
      : String(parse(removeDigitGroups(name === 'rate' ? text.replace(/ ?\/s$/, '') : text)))
  } catch (cause) {
    throw new Error(`"${text}" is not a limit: ${(cause as Error).message}. Leave the field empty for no limit.`, {
      cause,
    })
  }
}

function readLimits(fields: FormValues): Limits {
  const limits = {
    bytes: readLimit(fields, 'bytes', parseByteLimit),
    keys: readLimit(fields, 'keys', parseCountLimit),
    write_bytes_per_second: readLimit(fields, 'rate', parseByteLimit),
  }
  if (Object.values(limits).every((limit) => limit === undefined)) throw new Error('Enter at least one limit.')
  return limits
}

function areEqual(a: Limits = {}, b: Limits = {}): boolean {
  return a.bytes === b.bytes && a.keys === b.keys && a.write_bytes_per_second === b.write_bytes_per_second
}

function LimitFields({ limits = {} }: { limits?: Limits }) {
  return (
    <>
      <Field label="Size" name="bytes" initial={formatExactSize(limits.bytes)} placeholder="no limit" />
      <Field label="Keys" name="keys" initial={limits.keys} placeholder="no limit" />
      <Field
        label="Writes per second, in bytes"
        name="rate"
        initial={formatExactSize(limits.write_bytes_per_second)}
        placeholder="no limit"
      />
      <p class="muted">Sizes take a unit, such as 2 GiB or 500 MB.</p>
    </>
  )
}

function CurrentLimits({ limits: { bytes, keys, write_bytes_per_second: rate } }: Quota) {
  const facts = {
    'Current size limit': bytes ? formatSize(int64ToNumber(bytes)) : 'none',
    'Current key limit': keys ? formatCount(int64ToNumber(keys)) : 'none',
    'Current rate limit': rate ? `${formatSize(int64ToNumber(rate))}/s` : 'none',
  }
  return <Facts facts={facts} />
}

async function setQuota(prefix: Base64, limits: Limits): Promise<string> {
  await writeAndConfirm('quota/set', { prefix, limits }, async () =>
    areEqual((await findQuota(prefix))?.limits, limits),
  )
  // The quota is set, so a failure of this read must not be reported as a failure of the write.
  return findQuota(prefix).then(
    (quota) =>
      quota === undefined || usedShare(quota) <= 1
        ? 'The quota is set.'
        : 'The quota is set, but the prefix already exceeds it. Writes that add to it will be rejected.',
    () => 'The quota is set, but its usage could not be read. Reload the page to see whether the prefix exceeds it.',
  )
}

export function NewQuota() {
  const work = async (fields: FormValues) => {
    const prefix = btoa(parseEscaped(fields('prefix')))
    const limits = readLimits(fields)
    const quota = await findQuota(prefix)
    if (quota === undefined || areEqual(quota.limits, limits)) return setQuota(prefix, limits)
    return <ChangeQuota quota={quota} entered={limits} />
  }
  return (
    <FormDialog title="Set a quota" action="Save" recheck="inWork" work={work}>
      <Field label="Prefix" name="prefix" placeholder="/tenant-a/" required />
      <LimitFields />
    </FormDialog>
  )
}

function QuotaDialog(props: { title: string; quota: Quota; children: (stored: Stored) => PreviewView }) {
  const { title, quota, children } = props
  const load = async (signal: AbortSignal): Promise<Stored> => ({ quota: await findQuota(quota.prefix, signal) })
  return (
    <PreviewDialog<Stored> title={title} load={load} initial={{ quota }}>
      {children}
    </PreviewDialog>
  )
}

/** @param entered the limits with which the user tried to set a new quota. They replace only their counterparts. */
export function ChangeQuota({ quota: opened, entered }: { quota: Quota; entered?: Limits }) {
  const { prefix } = opened
  const preview = ({ quota }: Stored): PreviewView => {
    const work = async (fields: FormValues) => {
      const limits = readLimits(fields)
      const current = (await findQuota(prefix))?.limits
      if (areEqual(current, quota?.limits) || areEqual(current, limits)) return setQuota(prefix, limits)
      throw new Error('Nothing was saved, because the quota has changed meanwhile. Check its limits, then save again.')
    }
    const given = Object.entries(entered ?? {}).filter(([, limit]) => limit !== undefined)
    const body = (
      <>
        <p>
          <KeyText bytes={decodeBase64(prefix)} /> {quota === undefined && 'has no quota now.'}
        </p>
        {entered && quota && (
          <Notice tone="warn">
            Not saved yet: this prefix has a quota already. Its other limits are filled in below.
          </Notice>
        )}
        {quota && <CurrentLimits {...quota} />}
        <LimitFields limits={{ ...(quota ?? opened).limits, ...Object.fromEntries(given) }} />
      </>
    )
    return { body, action: 'Save', work }
  }
  return (
    <QuotaDialog title="Change the quota" quota={opened}>
      {preview}
    </QuotaDialog>
  )
}

export function RemoveQuota({ quota: opened }: { quota: Quota }) {
  const { prefix } = opened
  const preview = ({ quota }: Stored): PreviewView => {
    const work = async () => {
      const current = await findQuota(prefix)
      if (current === undefined) return 'The quota is removed.'
      if (!areEqual(current.limits, quota?.limits))
        throw new Error(
          'The quota was not removed, because it has changed meanwhile. Check its limits, then confirm again.',
        )
      await writeAndConfirm('quota/remove', { prefix }, async () => (await findQuota(prefix)) === undefined)
      return 'The quota is removed.'
    }
    if (quota === undefined) return { body: <p>The prefix has no quota now.</p>, action: undefined, work }
    const body = (
      <>
        <p>
          The keys under <KeyText bytes={decodeBase64(prefix)} /> are kept, and this quota no longer limits them.
        </p>
        <CurrentLimits {...quota} />
      </>
    )
    return { body, action: 'Remove', confirm: escapeBytes(decodeBase64(prefix)), work }
  }
  return (
    <QuotaDialog title="Remove the quota" quota={opened}>
      {preview}
    </QuotaDialog>
  )
}
