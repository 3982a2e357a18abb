/** The input and output of a driver in Node.js. */
import { createInterface } from 'node:readline'
import { defined } from '../../../../../src/base/assert.ts'
import { errorMessage } from '../../../../../src/base/error-message.ts'
import type { Command, Connection, Operation, Reply } from '../protocol.ts'

type Send = (kind: Reply['kind'], text: string) => void
type Handlers = Partial<Record<Operation, (command: Command, send: Send) => PromiseLike<unknown>>>

export function serve(connect: (command: Command) => Handlers): void {
  const clients = new Map<Connection, Handlers>()
  const run = async (command: Command): Promise<void> => {
    const { id, connection, operation } = command
    const send: Send = (kind, text) => console.log(JSON.stringify({ id, kind, text }))
    try {
      if (operation === 'connect') clients.set(connection, connect(command))
      else await defined(clients.get(connection)?.[operation], `the client has ${operation}`)(command, send)
      send('done', '')
    } catch (error) {
      send('failed', errorMessage(error))
    }
  }
  createInterface({ input: process.stdin })
    .on('line', (line) => void run(JSON.parse(line)))
    .on('close', () => process.exit(0))
}
