/** A local S3 service, using `moto_server` from the Python package moto if it is installed. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { installations } from './external-programs.ts'

const onPath = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'moto_server'))
const program = [installations.moto.program('moto_server'), ...onPath].find((path) => existsSync(path))

/** The reason to skip S3 tests, or false if the service is available. */
export const noS3 = program === undefined ? 'no moto_server: run `npm run tools -- consumers moto`' : false

export class S3Server implements AsyncDisposable {
  readonly url: string
  readonly #child: ChildProcess

  private constructor(child: ChildProcess, url: string) {
    this.#child = child
    this.url = url
  }

  /** @throws Error with the server's output if it exits during startup */
  static async start(host = '127.0.0.1'): Promise<S3Server> {
    if (program === undefined) throw new Error(String(noS3))
    const child = spawn(program, [`--host=${host}`, '--port=0'], { stdio: ['ignore', 'ignore', 'pipe'] })
    const told: string[] = []
    for await (const line of createInterface({ input: child.stderr })) {
      told.push(line)
      const url = /Running on (http:\S+)/.exec(line)?.[1]
      if (url === undefined) continue
      child.stderr.resume()
      return new S3Server(child, url)
    }
    throw new Error(`moto_server does not start:\n${told.join('\n')}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = new Promise((resolve) => this.#child.once('close', resolve))
    this.#child.kill('SIGKILL')
    await ended
  }
}
