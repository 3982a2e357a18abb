/** Keyboard shortcuts and the help dialog that lists them. */
import { buildPageUrl } from '../formats/page-url.ts'
import { Dialog, openDialog } from '../ui/dialog.tsx'
import { refresh } from '../ui/load.tsx'
import { screenStartUrl, screens } from './screens.ts'
import { toggleTheme } from './theme.ts'

const shortcuts = [
  { keys: '/', does: 'Search', run: focusSearch },
  { keys: '?', does: 'This help', run: showHelp },
  { keys: 'r', does: 'Refresh', run: refresh },
  { keys: 't', does: 'Dark or light', run: toggleTheme },
  ...screens.map(({ name, title, letter }) => ({
    keys: `g ${letter}`,
    does: `Go to ${title}`,
    run: () => location.assign(screenStartUrl(name)),
  })),
]
let previousKey = ''

function focusSearch(): void {
  const field = document.querySelector<HTMLInputElement>('[name=q]')
  if (field === null) location.assign(buildPageUrl('search'))
  else field.focus()
}

export function showHelp(): void {
  openDialog(
    <Dialog title="Help">
      <div class="stack">
        <ul class="shortcuts">
          {shortcuts.map(({ keys, does }) => (
            <li key={keys} class="row spread">
              {does} <kbd>{keys}</kbd>
            </li>
          ))}
        </ul>
        <p>The arrow keys move through the tree of keys. Escape closes a dialog or leaves a field.</p>
        <p>
          Bytes that are not visible text are shown as <code>\xNN</code>, and can be typed that way in a key or prefix.
        </p>
        <p>The URL contains the current key, revision or search, so you can share it.</p>
        <p>
          <a href="licenses.txt">Licences of the bundled libraries</a>
        </p>
      </div>
    </Dialog>,
  )
}

export function onShortcut(event: KeyboardEvent): void {
  const target = event.target as HTMLElement
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return
  if (target.matches('input, textarea, select')) {
    if (event.key === 'Escape') target.blur()
    return
  }
  const shortcut = shortcuts.find(({ keys }) => keys === event.key || keys === `${previousKey} ${event.key}`)
  previousKey = event.key
  if (shortcut === undefined) return
  event.preventDefault()
  shortcut.run()
}
