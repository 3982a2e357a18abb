/** Starts in-process members below empty mount points. A rename stands for the mount. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { exitCodeForError } from '../../src/server/member/directory/startup-error.ts'
import { type TestHost, until } from './host-cluster.ts'

/** The member then finds what it wrote before the last `mount`. */
export async function unmount(member: TestHost): Promise<void> {
  await member.stop()
  await rename(member.path(), `${member.path()}.volume`)
  if (existsSync(`${member.path()}.below`)) await rename(`${member.path()}.below`, member.path())
}

export async function startUnmounted(...members: TestHost[]): Promise<void> {
  await Promise.all(members.map(unmount))
  await Promise.all(members.map((member) => member.start()))
}

export async function mount(member: TestHost): Promise<void> {
  await member.stop()
  await rename(member.path(), `${member.path()}.below`)
  await rename(`${member.path()}.volume`, member.path())
}

export async function assertExits(member: TestHost, error: RegExp): Promise<void> {
  await until('the member has decided', () => member.failure !== undefined)
  assert.match(String(member.failure), error)
  assert.equal(exitCodeForError(member.failure), 7)
}

export function raftPosition({ host }: TestHost): unknown {
  const { term, vote, lastIndex } = host.member.consensus.status()
  return { term, vote, lastIndex }
}
