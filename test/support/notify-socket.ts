/**
 * A stand-in for systemd's notify socket, which records each message and its sender's pid. It listens through Python,
 * because Node cannot.
 */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { defaultLimitMs } from './deadline.ts'
import { eventuallyWhileRunning } from './eventually.ts'
import { LoggedProcess } from './logged-process.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export interface SystemdNotification {
  readonly text: string
  readonly pid: number
}

const script = `
import array, json, os, socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1])
print('{}', flush=True)
while True:
    text, ancillary, _, _ = s.recvmsg(4096, 4096)
    for _, kind, data in ancillary:
        if kind == socket.SCM_RIGHTS:
            # systemd-notify waits until this is closed: then its word was read.
            for fd in array.array('i', data):
                os.close(fd)
        elif not text.startswith(b'BARRIER'):
            print(json.dumps({'text': text.decode(), 'pid': struct.unpack('iII', data)[0]}), flush=True)
`

export const notifySocketMissing: string | false =
  spawnSync('python3', ['--version'], { timeout: defaultLimitMs }).status !== 0 &&
  'needs python3 to listen as systemd does'

export class NotifySocket implements AsyncDisposable {
  readonly path: string
  readonly next: () => Promise<SystemdNotification>
  readonly #close: () => Promise<void>

  private constructor(path: string, next: () => Promise<SystemdNotification>, close: () => Promise<void>) {
    this.path = path
    this.next = next
    this.#close = close
  }

  static async open(): Promise<NotifySocket> {
    const folder = await temporaryDirectory()
    const path = join(folder.path, 'notify')
    const python = new LoggedProcess(['python3', '-c', script, path], { env: process.env })
    const next = async (): Promise<SystemdNotification> =>
      JSON.parse(await eventuallyWhileRunning([python], 'a notification arrives', () => python.stdout.shift()))
    await next()
    return new NotifySocket(path, next, async () => {
      await python.kill()
      await folder[Symbol.asyncDispose]()
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#close()
  }
}
