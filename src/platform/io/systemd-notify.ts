/**
 * Sends notifications to systemd. A `Type=notify` unit, such as etcd's, counts as started when its process reports
 * readiness (sd_notify(3)).
 *
 * A notification is a datagram to a Unix socket, which Node cannot create. By default systemd also accepts it only from
 * the process that it started. Therefore a Python child creates the socket and passes it over Node's IPC channel, and
 * this process writes to it. Node does not recognize the socket type, so it does not expose the descriptor, but leaves
 * it open as long as the channel is open. This module finds the descriptor by its inode.
 *
 * Without Python, `systemd-notify` sends the notification. systemd accepts that if this process runs as root or the
 * unit has `NotifyAccess=all`.
 */
import { spawn } from 'node:child_process'
import fs from 'node:fs'
import { errorMessage } from '../../base/error-message.ts'
import { errorCode } from './files.ts'

/** The process that sent the notification. systemd may ignore one that comes from a child. */
export type NotifySender = 'self' | 'child'

/** Keeps a hung child process from blocking the caller. */
const timeoutMs = 20_000

const script = `
import array, os, socket
path = os.environ['NOTIFY_SOCKET']
channel = socket.socket(fileno=int(os.environ['NODE_CHANNEL_FD']))
with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
    manager.connect('\\0' + path[1:] if path[0] == '@' else path)
    fd = manager.fileno()
    channel.sendmsg([b'%d\\n' % os.fstat(fd).st_ino], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array('i', [fd]))])
    channel.recv(1)
`

/** Minimal Red Hat installations have only `platform-python`. */
const pythons = ['python3', '/usr/libexec/platform-python']

/**
 * Sends a notification to the socket in `NOTIFY_SOCKET`.
 * @param state one assignment, such as `READY=1`
 * @throws Error listing why each method failed
 */
export async function notifySystemd(state: string): Promise<NotifySender> {
  // Isolated mode ignores Python's environment variables and the current directory.
  const viaPython = (python: string): Promise<void> =>
    run(python, ['-I', '-S', '-c', script], (inode) => fs.writeSync(findSocketFd(Number(inode)), state))
  const methods = [
    ...pythons.map((python) => ({ sender: 'self', program: python, send: () => viaPython(python) }) as const),
    { sender: 'child', program: 'systemd-notify', send: () => run('systemd-notify', [state]) } as const,
  ]
  const failures: string[] = []
  for (const { sender, program, send } of methods) {
    try {
      await send()
      return sender
    } catch (error) {
      failures.push(errorCode(error) === 'ENOENT' ? `${program} was not found` : `${program}: ${errorMessage(error)}`)
    }
  }
  throw new Error(failures.join('; '))
}

/** Finds this process's descriptor for the socket with this inode. */
function findSocketFd(inode: number): number {
  for (const name of fs.readdirSync('/proc/self/fd')) {
    try {
      if (fs.readlinkSync(`/proc/self/fd/${name}`) === `socket:[${inode}]`) return Number(name)
    } catch (error) {
      // The descriptor used to list the directory is already closed.
      if (errorCode(error) !== 'ENOENT') throw error
    }
  }
  throw new Error('Node closed the socket received from the child process')
}

/**
 * Resolves when the program exits successfully.
 * @param onMessage handles a message from the child, which waits for a reply. The descriptors it sent stay open until
 * then.
 */
function run(program: string, args: readonly string[], onMessage?: (message: unknown) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const channel = onMessage === undefined ? [] : (['ipc'] as const)
    const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe', ...channel], timeout: timeoutMs })
    let stderrText = ''
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderrText += text
    })
    child.on('message', (message) => {
      try {
        onMessage?.(message)
      } catch (error) {
        reject(error)
      }
      child.send('done')
    })
    child.on('error', reject)
    child.on('close', (code, signal) => {
      // The last line of a Python traceback describes the error.
      const lastLine = stderrText.trim().split('\n').at(-1) ?? ''
      if (code === 0) resolve()
      else reject(new Error(lastLine === '' ? `exited with ${signal ?? code}` : lastLine))
    })
  })
}
