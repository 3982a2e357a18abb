import type { VNode } from 'preact'
import { session } from '../server/requests.ts'
import { openDialog } from './dialog.tsx'
import { Button, type ButtonProps } from './parts.tsx'

/**
 * A button that opens a dialog for making a change. It is hidden in a read-only console. If `admin` is set, it is also
 * hidden from users without the root role.
 */
export function DialogButton({
  opens,
  admin = false,
  ...button
}: Omit<ButtonProps, 'onClick'> & { opens: VNode; admin?: boolean }) {
  if (session().readOnly || (admin && !session().admin)) return null
  return <Button {...button} onClick={() => openDialog(opens)} />
}
