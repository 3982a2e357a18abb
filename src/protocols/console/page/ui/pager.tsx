/** The URL of each visited page's predecessor. The member lists only forwards, so it cannot be asked. */
const previousUrls = new Map<string, string>()

interface PagerProps {
  /** The URL of the first page. Undefined on the first page itself. */
  readonly first: string | undefined
  /** Undefined on the last page. */
  readonly next: string | undefined
  readonly labels?: { readonly first: string; readonly previous: string; readonly next: string }
}

/** Links to the neighbouring pages of a list in a card. Each shows its page from the top. */
export function Pager({
  first,
  next,
  labels = { first: 'First page', previous: 'Previous page', next: 'Next page' },
}: PagerProps) {
  if (first === undefined && next === undefined) return null
  const previous = first && previousUrls.get(location.hash)
  const link = (url: string | undefined, text: string) => {
    const onClick = (event: Event) => {
      if (url !== undefined && url === next) previousUrls.set(url, location.hash)
      const card = (event.currentTarget as Element).closest('.card')
      if (card !== null && card.getBoundingClientRect().top < 0) card.scrollIntoView()
    }
    return (
      url && (
        <a class="button" href={url} onClick={onClick}>
          {text}
        </a>
      )
    )
  }
  return (
    <nav class="more row pager" aria-label="Pages">
      {link(first, labels.first)}
      {link(previous, labels.previous)}
      {link(next, labels.next)}
    </nav>
  )
}
